package config

import (
	"cmp"
	"net"
	"path/filepath"
)

// AuditFile returns the path of the audit log: admin.audit_file, else a file in the data
// directory, else a file in the state directory of systemd or the user. It returns "" if
// none of them is known. Outside a data directory the name contains the admin port, so
// that several servers on one machine don't share a file.
func (c *Config) AuditFile(env func(string) (string, bool)) string {
	if c.Admin.AuditFile != "" {
		return c.Admin.AuditFile
	}
	if dir := cmp.Or(c.Cluster.DataDir, c.DataDir); dir != "" {
		return filepath.Join(dir, "audit.jsonl")
	}
	_, port, err := net.SplitHostPort(c.Admin.Listen)
	if err != nil {
		return ""
	}
	dir := StateDir(env)
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "audit-"+port+".jsonl")
}
