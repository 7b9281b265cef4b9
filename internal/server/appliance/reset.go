package appliance

import (
	"bufio"
	"io"
	"strings"
)

// resetCommand is what a user types to reset the machine. It is long enough not to be typed by accident.
const resetCommand = "factory reset"

// AwaitReset returns true when a user has typed the command for a factory reset, and false when the input ends.
func AwaitReset(keyboard io.Reader) bool {
	lines := bufio.NewScanner(keyboard)
	for lines.Scan() {
		if strings.TrimSpace(lines.Text()) == resetCommand {
			return true
		}
	}
	return false
}
