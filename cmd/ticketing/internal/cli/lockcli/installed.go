package lockcli

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// A command never connects with a client file that it has only found. It looks at the installed ones to learn whether
// the default address could be the wrong server, which would grant a key that the right one has given to somebody else.

const (
	// ClientDir is where a bundle's installer puts client files when it runs as root.
	ClientDir = "/etc/ticketing-client"
	// userClientDir is that place for other users, relative to their home directory.
	userClientDir = ".config/ticketing"
	// maxClientFiles limits the entries of a directory that are examined.
	maxClientFiles = 64
)

// errUnnamedServer marks the refusal to use the default address.
var errUnnamedServer = errors.New("no server is named, and a client file for another server is installed")

// CheckDefaultAddr fails if a command that names no server may be meant for another one than the default.
func CheckDefaultAddr(p *cli.Program) error {
	files := OtherServers(p.ClientDir, p.Getenv("HOME"), homeOfSudoUser(p))
	if len(files) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w: add %s", client.ErrConfig, errUnnamedServer, Choices(files))
}

// homeOfSudoUser returns the home directory of the user who has called sudo, or "".
func homeOfSudoUser(p *cli.Program) string {
	name := p.Getenv("SUDO_USER")
	if name == "" {
		return ""
	}
	caller, err := user.Lookup(name)
	if err != nil {
		return ""
	}
	return caller.HomeDir
}

// OtherServers returns the client files in clientDir and in some home directories that don't lead to the default
// address. A file that can't be read counts too. If clientDir is "", it looks nowhere.
func OtherServers(clientDir string, homes ...string) []string {
	if clientDir == "" {
		return nil
	}
	files, err := clientFilesIn(clientDir)
	if errors.Is(err, fs.ErrPermission) {
		files = []string{filepath.Join(clientDir, "NAME.json")}
	}
	for _, home := range slices.Compact(homes) {
		if filepath.IsAbs(home) {
			own, _ := clientFilesIn(filepath.Join(home, userClientDir)) // most users have none
			files = append(files, own...)
		}
	}
	return slices.DeleteFunc(files, IsForDefaultAddr)
}

func clientFilesIn(dir string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == ".json" && len(files) < maxClientFiles {
			files = append(files, filepath.Join(dir, entry.Name()))
		}
	}
	return files, err
}

// IsForDefaultAddr reports whether a client file leads to the server that a command uses without any settings.
func IsForDefaultAddr(path string) bool {
	if path == clientfile.Packaged { // a node that replaces the package's server deletes the file
		return true
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := clientfile.Read(path)
	isOther := func(addr string) bool { return !isDefaultAddr(addr) }
	return err == nil && !file.UsesTLS() && len(file.Addresses) > 0 && !slices.ContainsFunc(file.Addresses, isOther)
}

func isDefaultAddr(addr string) bool {
	port := strconv.Itoa(wire.DefaultPort)
	return slices.ContainsFunc([]string{"127.0.0.1", "localhost"}, func(host string) bool {
		return addr == host || addr == net.JoinHostPort(host, port)
	})
}

// Choices returns the flags for the servers of some client files, and those for this machine's server.
func Choices(files []string) string {
	var flags []string
	for _, file := range files {
		flags = append(flags, "--client-file "+display.ShellWord(file))
	}
	local := "--addr " + DefaultAddr
	_, err := os.Stat(clientfile.Packaged)
	if err == nil {
		local = "--client-file " + clientfile.Packaged
	}
	return fmt.Sprintf("%s to use that server, or %s to use the one on this machine", strings.Join(flags, " or "), local)
}
