package markerfile

import (
	"net"
	"path/filepath"
	"strings"
)

// Server names the owner of a record in the file. It has only settings, because the data is what the record must check.
type Server struct {
	Config  string `json:"config"`   // the path of the configuration file, or a name in its place
	DataDir string `json:"data_dir"` // the path of the data directory
	Listen  string `json:"listen"`   // the address for clients
}

// NewServer returns the Server with these settings.
func NewServer(config, dataDir, listen string) Server {
	return Server{Config: stablePath(config), DataDir: stablePath(dataDir), Listen: listen}
}

// OfAddress returns the marker file of an address with the given default data directory.
func OfAddress(path, defaultDir string, server Server) File {
	return File{Path: path, Server: server, DefaultDir: stablePath(defaultDir)}
}

// stablePath returns a path that doesn't depend on the working directory, and that JSON can store. It follows no link in
// the last element, because deployment tools point such a link to each new version of a file.
func stablePath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		path = filepath.Join(dir, filepath.Base(path))
	}
	return strings.ToValidUTF8(path, "?")
}

// MayBe reports whether s and other can be one server. Two servers that run side by side share neither a data directory
// nor an address. So a match in either means that a configuration file was renamed or copied, and has the same clients.
func (s Server) MayBe(other Server) bool {
	return s.DataDir == other.DataDir || s.SharesClients(other)
}

// SharesClients is MayBe without regard to the data directories.
func (s Server) SharesClients(other Server) bool {
	return s.Config == other.Config || addressesOverlap(s.Listen, other.Listen)
}

// addressesOverlap reports whether one client address could reach both listeners.
func addressesOverlap(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	isFixedPort := portA != "" && portA != "0"
	if !isFixedPort || portA != portB {
		return false
	}
	ipA := net.ParseIP(hostA)
	ipB := net.ParseIP(hostB)
	return !isSpecific(ipA) || !isSpecific(ipB) || ipA.Equal(ipB)
}

// isSpecific is false for a wildcard, and for the nil that a host name parses to.
func isSpecific(ip net.IP) bool { return ip != nil && !ip.IsUnspecified() }
