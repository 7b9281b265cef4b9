package machine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// The commands of the screen.
const (
	resetCommand   = "factory reset" // long enough not to be typed by accident
	dhcpCommand    = "address dhcp"
	addressUsage   = "address IP/PREFIX [GATEWAY [DNS...]]"
	addressExample = "address 10.0.0.5/24 10.0.0.1 10.0.0.2"
)

// Paths on the appliance.
const (
	// typedNetworkFile has the address that was typed on the screen. The script setup deletes it when a volume brings
	// network settings. Other volumes leave it, because a network without DHCP would lose the node.
	typedNetworkFile = "/etc/systemd/network/20-screen.network"
	// resetFile makes the initramfs delete everything on the data partition.
	resetFile = "/var/factory-reset"
)

// systemTime limits a call of networkctl or systemctl.
const systemTime = time.Minute

// IsTrial reports whether the appliance runs with the configuration from Setup. The script setup uses the same sign.
func IsTrial() bool {
	_, err := os.Stat(filepath.Join(path(configDir), "console.pem"))
	return err == nil
}

// HasTypedAddress reports whether the appliance's address was set on its screen.
func HasTypedAddress() bool {
	_, err := os.Stat(path(typedNetworkFile))
	return err == nil
}

// execute carries out a line that was typed on the screen, and returns the reply. It needs root.
func execute(ctx context.Context, line string) string {
	words := strings.Fields(line)
	command := strings.Join(words, " ")
	isAboutAddress := len(words) > 0 && words[0] == "address"
	undoesTypedAddress := command == dhcpCommand && HasTypedAddress()
	switch {
	case command == resetCommand:
		return reset(ctx)
	case !isAboutAddress:
		return "Unknown command."
	case !IsTrial() && !undoesTypedAddress:
		return unchanged(errors.New("this appliance gets its address from its ISO file"))
	case command == dhcpCommand:
		return useDHCP(ctx)
	}
	return setAddress(ctx, words[1:])
}

func unchanged(err error) string { return "Nothing was changed: " + err.Error() }

// parseNetwork parses the arguments in addressUsage.
func parseNetwork(args []string) (volume.Network, error) {
	if len(args) == 0 {
		return volume.Network{}, errors.New("type an address, as in: " + addressExample)
	}
	network := volume.Network{Address: args[0]}
	if len(args) > 1 {
		network.Gateway, network.DNS = args[1], args[2:]
	}
	return network, network.Check()
}

func setAddress(ctx context.Context, args []string) string {
	network, err := parseNetwork(args)
	if err != nil {
		return unchanged(err)
	}
	err = durable.Replace(path(typedNetworkFile), func(file *os.File) error {
		_, err := file.WriteString(network.Text())
		return errors.Join(err, file.Chmod(0o644)) // systemd-networkd doesn't run as root
	})
	if err != nil {
		return "The address could not be saved: " + err.Error()
	}
	return takeEffect(ctx, "The address is now "+network.Address+".", "networkctl", "reload")
}

func useDHCP(ctx context.Context) string {
	err := os.Remove(path(typedNetworkFile))
	if err == nil {
		err = durable.SyncDir(filepath.Dir(path(typedNetworkFile)))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "The address could not be removed: " + err.Error()
	}
	return takeEffect(ctx, "This machine now uses DHCP.", "networkctl", "reload")
}

func reset(ctx context.Context) string {
	if err := os.WriteFile(path(resetFile), nil, 0o600); err != nil {
		return unchanged(err)
	}
	return takeEffect(ctx, "The machine is restarting to delete its data.", "systemctl", "reboot")
}

// takeEffect runs the program that applies a saved change. It returns done, or what the user must do instead.
func takeEffect(ctx context.Context, done, program, verb string) string {
	ctx, cancel := context.WithTimeout(ctx, systemTime)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, verb).CombinedOutput()
	if err != nil {
		return fmt.Sprintf("Restart the machine to finish, because %s failed: %v: %s", program, err, bytes.TrimSpace(out))
	}
	return done
}
