package browser

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// adopt wraps the lines of a file in cron.d, and declares them. Nothing runs them.
func adopt(t *testing.T, s *testcluster.Node, file, text string) {
	t.Helper()
	wrap := exec.Command(testenv.Program(t), "crontab", "wrap", "--system")
	wrap.Stdin = strings.NewReader(text)
	wrapped, err := wrap.Output()
	if err == nil {
		err = os.WriteFile(file, wrapped, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, _ := exec.Command(testenv.Program(t), "crontab", "check", file, "--system", "--declare", "--addr", s.Addr).CombinedOutput()
	if !strings.Contains(string(out), ": declared ") { // check also finds that the programs are missing
		t.Fatal(string(out))
	}
}

func TestJobsAreShownAndFoundByTheirLabels(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	adopt(t, s, filepath.Join(t.TempDir(), "shop"), "@yearly root php /srv/artisan schedule:run\n"+
		"@yearly root ticketing run noted --schedule @yearly --note '<img src=x> & Co' -- true\n")
	w := openTab(t)
	w.signIn(s, tokens["admin"])

	w.to("/jobs")
	w.awaitText("<img src=x> & Co")
	w.to("/jobs?q=Artisan")
	w.await(`document.querySelectorAll('[data-job]').length === 1`)
	w.click(`[data-job] a`)
	w.await(`/^artisan schedule:run.*php-[0-9a-f]{8}@.* · .*shop/s.test(document.querySelector('.title').textContent.trim())`)
	w.setTheme(themes[2])
	w.wide(t)
	w.to("/keys?q=artisan")
	w.await(`document.querySelector('[data-past]')?.textContent.includes('artisan schedule:run')`)
}
