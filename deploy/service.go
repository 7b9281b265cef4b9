package deploy

import (
	"compress/gzip"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// unit is the data for the templates of a node's service.
type unit struct {
	Cluster, ID, DataDir string
	Program              string   // path of the program
	FromPackage          bool     // the package provides the program, the unit and the user
	Low                  bool     // a port is below 1024
	StateDir             string   // below /var/lib, "" if the data is elsewhere
	Own                  bool     // the operator provides the certificates for clients
	Request              bool     // the node creates its key and a certificate request
	AddedFiles           []string // see maker.copiedFiles
	Archive              []byte   // the node's files, as a .tar.gz
}

// PackagedService returns the systemd unit and the system user of the Debian and RPM packages. They suit
// a single server and each node of a bundle.
func PackagedService() (service, sysusers []byte, err error) {
	u := unit{Program: packagedProgram, DataDir: defaultDataDir, StateDir: "ticketing"}
	if service, err = expand("ticketing.service", u); err != nil {
		return nil, nil, err
	}
	sysusers, err = expand("ticketing.sysusers", u)
	return service, sysusers, err
}

// packagedProgram is where the packages and the appliance have the program.
const packagedProgram = "/usr/bin/ticketing"

// installFile is the script that installs a node's directory.
const installFile = "install.sh"

func (m *maker) unitOf(n *Node) unit {
	u := unit{
		Cluster: m.s.Name, ID: n.ID, DataDir: n.DataDir, Program: "/usr/local/bin/ticketing",
		FromPackage: m.s.has(TargetDeb, TargetAppliance), Low: m.s.hasLowPort(n),
		Own: m.s.ownCertificates(), Request: m.s.ClientTLS.Mode == tlsRequest, AddedFiles: m.copiedFiles(),
	}
	if u.FromPackage {
		u.Program = packagedProgram
	}
	if dir, ok := strings.CutPrefix(n.DataDir, "/var/lib/"); ok {
		u.StateDir = dir
	}
	return u
}

// hasLowPort reports whether a node needs a capability to listen.
func (s *Spec) hasLowPort(n *Node) bool {
	return slices.ContainsFunc(s.portsOf(n), func(p nodePort) bool { return p.port < 1024 })
}

// serviceFiles adds the files that install a node as a service.
func (m *maker) serviceFiles(n *Node) error {
	u := m.unitOf(n)
	files := map[string]fs.FileMode{installFile: modeScript, "ticketing-backup.service": modeOpen, "ticketing-backup.timer": modeOpen}
	if !u.FromPackage {
		files["ticketing.service"], files["ticketing.sysusers"] = modeOpen, modeOpen
	}
	for name, mode := range files {
		text, err := expand(name, u)
		if err != nil {
			return err
		}
		m.putText(nodeDir(n.ID)+"/"+name, mode, text)
		if name == "ticketing.service" {
			m.checkUnit(n.ID, nodeDir(n.ID)+"/"+name, text)
		}
	}
	if m.s.has(TargetAppliance) {
		return m.applianceFiles(n)
	}
	return nil
}

// cloudInitFile is the user data with which a new machine installs a node.
const cloudInitFile = "cloud-init.yaml"

// shellLayout matches the indentation and the lines of comments in our scripts. User data has no room for them.
var shellLayout = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^ *#( .*)?\n|^ +`) })

// firstBootFiles adds the file from which each new machine installs itself. It contains the node's other files.
func (m *maker) firstBootFiles() error {
	if !m.s.services() {
		return nil
	}
	for i := range m.s.Nodes {
		if err := m.firstBootFile(&m.s.Nodes[i]); err != nil {
			return err
		}
	}
	return nil
}

func (m *maker) firstBootFile(n *Node) error {
	dir := nodeDir(n.ID) + "/"
	if m.out.File(dir+nodeKey) == nil {
		return nil // the keys were handed out
	}
	var files []File
	for _, f := range m.out.Files {
		if name, ok := strings.CutPrefix(f.Path, dir); ok {
			files = append(files, File{name, f.Mode, f.Data})
		}
	}
	if m.s.has(TargetAppliance) {
		return m.applianceVolume(n, files)
	}

	// EC2 accepts 16 KiB of user data. Files that are compressed one by one don't fit, and neither does the description.
	files = slices.DeleteFunc(files, func(f File) bool { return f.Path == description.File })
	for i, f := range files {
		if f.Path == installFile && m.edited[dir+installFile] == "" {
			files[i].Data = shellLayout().ReplaceAll(f.Data, nil)
		}
	}
	archive, err := pack(files, gzip.BestCompression)
	if err != nil {
		return err
	}
	text, err := expand(cloudInitFile, unit{Cluster: m.s.Name, ID: n.ID, Own: m.s.ownCertificates(), Archive: archive})
	m.putText(dir+cloudInitFile, modeSecret, text)
	return err
}
