package logs

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestAFloodOfDenialsNeitherBlocksNorHidesOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe() // blocks until the end of the flood
		d := NewDenials(slog.New(slog.NewTextHandler(w, nil)))
		e := service.Denial{Namespace: &service.Namespace{Prefix: "a/"}, Key: "a/1", Op: "release", Identity: "web", Holder: lock.Holder{Name: "app[7]", Addr: "[::1]:9"}}
		d.Denied(&e)
		synctest.Wait()
		for range 1000 {
			d.Denied(&e)
		}
		for i := range burst + 4 {
			e.Identity = fmt.Sprint("other", i)
			d.Denied(&e)
		}
		go func() {
			d.Close()
			w.Close()
		}()
		text, _ := io.ReadAll(r)
		for _, want := range []string{"namespace=a/ operation=release token_name=web client=app[7] address=[::1]:9 key=a/1 count=1000\n", "token_name=other0", `"further requests denied" count=5`} {
			if !strings.Contains(string(text), want) || strings.Count(string(text), "\n") != burst+2 {
				t.Errorf("want %d lines and %s:\n%s", burst+2, want, text)
			}
		}
	})
}
