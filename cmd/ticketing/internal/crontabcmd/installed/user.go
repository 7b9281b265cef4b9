package installed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

const (
	// programTime limits each call of the program crontab.
	programTime = 30 * time.Second
	// maxComplaint is how many bytes of its stderr an error has.
	maxComplaint = 1024
)

// User is the crontab of a user. Only the program crontab knows where that is, and how to tell cron about a change.
type User struct {
	Name    string
	IsOther bool // than the user of this process; some crontab programs allow -u only for root
}

// Read implements Crontab.
func (u User) Read() ([]byte, error) { return u.call(nil, "-l") }

func (u User) name() string { return strings.ReplaceAll(u.Name, "/", "_") }

// write gives the text to crontab as a file. From a pipe, crontab would install a part of it if this process died.
func (u User) write(_, text []byte, private string) error {
	file, err := os.CreateTemp(private, ".new.*")
	if err != nil {
		return err
	}
	defer file.Close()
	err = os.Remove(file.Name())
	if err != nil {
		return err
	}
	_, err = file.WriteAt(text, 0)
	if err != nil {
		return err
	}
	_, err = u.call(file, "-")
	return err
}

// call runs the program crontab, and returns its output.
func (u User) call(stdin io.Reader, args ...string) ([]byte, error) {
	if u.IsOther {
		args = append([]string{"-u", u.Name}, args...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), programTime)
	defer cancel()
	stdout, stderr := &head{limit: crontab.MaxSize + 1}, &head{limit: maxComplaint}
	cmd := exec.CommandContext(ctx, "crontab", args...)
	cmd.Env = append(os.Environ(), "CRONTAB_NOHEADER=Y") // with N, Debian's prints its own header, which would pile up
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = stdin, stdout, stderr, time.Second

	err := cmd.Run()
	if err == nil {
		return stdout.text, nil
	}
	complaint := string(bytes.TrimSpace(stderr.text))
	switch {
	case ctx.Err() != nil:
		err = fmt.Errorf("no answer within %s", programTime)
	case complaint != "":
		err = errors.New(complaint)
	}
	return nil, fmt.Errorf("crontab %s: %w", strings.Join(args, " "), err)
}

// head keeps the first bytes that are written to it.
type head struct {
	limit int
	text  []byte
}

// Write implements io.Writer.
func (h *head) Write(b []byte) (int, error) {
	h.text = append(h.text, b[:min(len(b), h.limit-len(h.text))]...)
	return len(b), nil
}
