package deploy

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"debug/elf"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

const (
	// MaxProgram is the maximum size of the program or package in an installer, in bytes.
	MaxProgram = 256 << 20

	// installerPadding is the number of bytes between an installer's script and its files. A shell that reads
	// the script from a pipe reads ahead, by up to 64 KiB, and the script reads the rest of the pipe itself.
	// A here-document needs no padding, but bash would read it one byte at a time.
	installerPadding = 128 << 10
	installerMark    = "# FILES"
	base64Line       = 76
)

// Names of the program in an installer.
const (
	programFile = "ticketing"
	debFile     = "ticketing.deb"
	rpmFile     = "ticketing.rpm"
)

// machines has the output of "uname -m" for the processors of releases, as patterns of the shell.
var machines = map[elf.Machine]string{elf.EM_X86_64: "x86_64", elf.EM_AARCH64: "aarch64 | arm64"}

// ErrNoProgram means that a file can't be installed as the program.
var ErrNoProgram = errors.New("is not a program for Linux, nor a .deb or .rpm package")

// installer is the data for the template of an installer.
type installer struct {
	Cluster, ClusterID string
	Node, Client       string // one of them
	User               string // owns the client's file
	Key                string // for the client's example
	HasNewToken        bool   // the client's file has the new token of an unfinished rotation
	Program            string // name of the file with the program, or ""
	Machine            string // the program runs there; "" if unknown
	Sum, Mark          string
	Revision           revision.Revision

	files []File
}

// HasPackage reports whether the program comes as a package.
func (in *installer) HasPackage() bool { return in.Program == debFile || in.Program == rpmFile }

// NodeInstaller returns a shell script that contains the files of a node, installs them and starts the
// service. program is the program or its package. If it is nil, the machine must have the program.
// The script has the current time, however old the bundle is.
func (b *Bundle) NodeInstaller(id string, program []byte) ([]byte, error) {
	in, s, err := b.newInstaller(program)
	if err != nil {
		return nil, err
	}
	dir := nodeDir(id) + "/"
	switch {
	case !s.has(TargetSystemd, TargetDeb):
		return nil, fmt.Errorf("only the targets %s and %s have installers for nodes: the bundle's %s says how to start this cluster",
			TargetSystemd, TargetDeb, guideFile)
	case s.index(id) < 0:
		return nil, fmt.Errorf("no node %q in the bundle: it has %s", id, strings.Join(b.below("nodes"), ", "))
	case b.lookup(dir+installFile) == nil:
		return nil, fmt.Errorf("%sinstall.sh is missing: render the bundle again", dir)
	case s.has(TargetDeb) && in.Program == programFile:
		return nil, fmt.Errorf("the nodes of the target %s run the program of the package: name the .deb or .rpm file, or none", TargetDeb)
	case s.has(TargetSystemd) && in.HasPackage():
		return nil, fmt.Errorf("the nodes of the target %s don't use a package: name the program itself", TargetSystemd)
	}

	script, err := b.installScript(s, id)
	if err != nil {
		return nil, err
	}
	in.Node = id
	for _, f := range b.Files {
		name, isOfNode := strings.CutPrefix(f.Path, dir)
		if name == installFile {
			f.Data = script
		}
		if isOfNode && name != cloudInitFile && name != revision.MadeFile && !savedName().MatchString(name) {
			in.files = append(in.files, File{name, f.Mode, f.Data})
		}
	}
	in.files = append(in.files, File{revision.MadeFile, modeOpen, revision.EncodeMade(time.Now())})
	return in.script()
}

// newestCheck is the name of the last check that was added to installFile.
const newestCheck = "check_rolling_upgrade"

// installScript returns a node's installFile. That of a bundle from an earlier release checks too little, so such a
// bundle gets today's, even if nobody has rendered it again. From checksFormat on, an admin's edits stay.
func (b *Bundle) installScript(s Spec, id string) ([]byte, error) {
	name := nodeDir(id) + "/" + installFile
	script := b.File(name)
	rendered, err := parseManifest(b.File(manifestFile))
	if err != nil || bytes.Contains(script, []byte(newestCheck)) {
		return script, nil
	}
	isEdited := func(i manifestItem) bool { return i.Path == name && i.SHA256 != sum(script) }
	if rendered.Format >= checksFormat && slices.ContainsFunc(rendered.Files, isEdited) {
		return script, nil
	}
	m := maker{s: s.withDefaults(), out: b}
	return expand(installFile, m.unitOf(&m.s.Nodes[s.index(id)]))
}

// userName matches the names of accounts that need no quotes in a script.
var userName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.@-]{0,63}$`)
})

// ClientInstaller returns a shell script that installs a client's client.json, and the program unless
// that is nil. If user is set, that account of the machine owns the file.
// During a rotation, the script installs the client's old token, except on a machine that already has the new one.
func (b *Bundle) ClientInstaller(name, user string, program []byte) ([]byte, error) {
	return b.ClientInstallerWithNewToken(name, user, NewToken{}, program)
}

// NewToken is what the nodes have said about a client's unfinished rotation. The zero value stands for nothing.
type NewToken struct {
	Token      string
	IsAccepted bool // by all nodes that have answered
}

// ClientInstallerWithNewToken is ClientInstaller for a rotation that the nodes know, even if the bundle doesn't.
// If they accept the new token, the script installs it on every machine.
func (b *Bundle) ClientInstallerWithNewToken(name, user string, next NewToken, program []byte) ([]byte, error) {
	in, s, err := b.newInstaller(program)
	if err != nil {
		return nil, err
	}
	file := b.lookup(clientDir(name) + "/" + clientfile.Name)
	switch {
	case !slices.Contains(s.Clients, Client{name}):
		return nil, fmt.Errorf("no client %q in the bundle: add it with ticketing generate add-client", name)
	case file == nil:
		return nil, fmt.Errorf("%s/%s is missing: render the bundle again, and read its notes", clientDir(name), clientfile.Name)
	case user != "" && !userName().MatchString(user):
		return nil, fmt.Errorf("invalid user %q: name an account of the client's machine", user)
	}

	namespaces := s.keyNamespaces()
	in.Client, in.User, in.Key = name, user, jobKey(namespaces, name)
	tokens, _ := b.tokens() // a bundle without the nodes' files has no rotation
	token := cmp.Or(next.Token, tokens[name+newSuffix])
	in.HasNewToken = next.IsAccepted
	if in.HasNewToken {
		err = in.addClientFile(clientfile.Name, file.Data, token)
	} else {
		err = in.addClientFiles(file.Data, token)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file.Path, err)
	}
	in.files = append(in.files,
		File{"signs", modeSecret, b.signsOfCluster(&s, file.Data, token)},
		File{revision.File, modeOpen, in.Revision.Encode()})
	return in.script()
}

// addClientFile adds a client's file, with another token in it.
func (in *installer) addClientFile(name string, file []byte, token string) error {
	f, err := clientfile.Parse(file)
	f.Token = token
	in.files = append(in.files, File{name, modeSecret, f.Encode()})
	return err
}

// addClientFiles adds a client's file as it is. If there is a new token, it adds a second file for the machines that
// have that token.
func (in *installer) addClientFiles(file []byte, newToken string) error {
	in.files = append(in.files, File{clientfile.Name, modeSecret, file})
	if newToken == "" {
		return nil
	}
	in.files = append(in.files, File{"new-token", modeSecret, []byte(newToken + "\n")})
	return in.addClientFile("new-"+clientfile.Name, file, newToken)
}

// signsOfCluster returns texts that only the client files of this cluster contain, one per line. They identify a
// file that no installer has recorded. An operator's own CA is not among them, because clusters can share it.
func (b *Bundle) signsOfCluster(s *Spec, file []byte, newToken string) []byte {
	var signs []string
	if f, err := clientfile.Parse(file); err == nil && f.Token != "" {
		signs = append(signs, f.Token)
	}
	if newToken != "" {
		signs = append(signs, newToken)
	}
	if s.ClientTLS.Mode != TLSGenerated {
		for _, address := range s.clientAddresses() {
			signs = append(signs, `"`+address+`"`)
		}
	}

	lines := strings.Split(string(onlyCertificates(b.trustedCAs(ServiceCA))), "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, "-----END") && i >= 2 {
			signs = append(signs, lines[i-2]) // the last full line, which is part of the signature
		}
	}
	return []byte(strings.Join(signs, "\n") + "\n")
}

func (b *Bundle) newInstaller(program []byte) (*installer, Spec, error) {
	r, err := b.Revision()
	if err != nil {
		return nil, Spec{}, err
	}
	s, err := b.Spec()
	if err != nil {
		return nil, Spec{}, err
	}
	if _, err := s.Check(); err != nil {
		return nil, Spec{}, err
	}
	if b.Unrendered() {
		return nil, Spec{}, errors.New("the bundle was edited after it was rendered: run ticketing generate render first")
	}

	in := &installer{Cluster: s.Name, ClusterID: r.Cluster, Mark: installerMark, Revision: r}
	if program != nil {
		err = in.addProgram(program)
	}
	return in, s, err
}

func (in *installer) addProgram(program []byte) error {
	switch {
	case bytes.HasPrefix(program, []byte("!<arch>\ndebian-binary")):
		in.Program = debFile
	case bytes.HasPrefix(program, []byte("\xed\xab\xee\xdb")):
		in.Program = rpmFile
	default:
		header, err := elf.NewFile(bytes.NewReader(program))
		if err != nil {
			return ErrNoProgram
		}
		isForLinux := header.OSABI == elf.ELFOSABI_NONE || header.OSABI == elf.ELFOSABI_LINUX
		if !isForLinux {
			return ErrNoProgram
		}
		in.Program, in.Machine = programFile, machines[header.Machine]
	}
	in.files = append(in.files, File{in.Program, modeScript, program})
	return nil
}

// script returns the whole installer: the script, the padding, and the files as a .tar.gz in base64.
func (in *installer) script() ([]byte, error) {
	packed, err := pack(in.files, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}

	in.Sum = sum(packed)
	text, err := expand("installer.sh", in)
	if err != nil {
		return nil, err
	}
	padding := strings.Repeat("#", base64Line) + "\n"
	text = append(text, strings.Repeat(padding, installerPadding/base64Line)+installerMark+"\n"...)
	for line := range slices.Chunk(base64.StdEncoding.AppendEncode(nil, packed), base64Line) {
		text = append(append(text, line...), '\n')
	}
	return text, nil
}

// pack returns a .tar.gz with some files. level is a constant of package gzip.
func pack(files []File, level int) ([]byte, error) {
	archive, err := tarOf(files)
	if err != nil {
		return nil, err
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, level) // the level is valid
	_, err = w.Write(archive)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}

// tarOf returns a tar archive with some files.
func tarOf(files []File) ([]byte, error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files {
		header := tar.Header{Name: f.Path, Mode: int64(f.Mode.Perm()), Size: int64(len(f.Data)), Typeflag: tar.TypeReg}
		if err := w.WriteHeader(&header); err != nil {
			return nil, fmt.Errorf("pack %s: %w", f.Path, err)
		}
		if _, err := w.Write(f.Data); err != nil {
			return nil, fmt.Errorf("pack %s: %w", f.Path, err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("pack the files: %w", err)
	}
	return archive.Bytes(), nil
}
