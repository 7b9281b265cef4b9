package instance

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyAPrivateSocketAnswers(t *testing.T) {
	dir := t.TempDir()
	ln, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go func() {
		for {
			c, err := privateListener{ln}.Accept()
			if err != nil {
				return
			}
			io.WriteString(c, "welcome")
			c.Close()
		}
	}()

	for mode, want := range map[os.FileMode]string{0o700: "welcome", 0o770: ""} {
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
		c, err := net.Dial("unix", ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(c)
		c.Close()
		if string(got) != want {
			t.Errorf("mode %o: got %q, %v", mode, got, err)
		}
	}
}
