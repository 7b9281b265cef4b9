package forward

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/access"
	consoles "github.com/ticketing-io/ticketing/admin/feed"
)

func (s *slots) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// fill opens event streams until the node rejects one, and returns them.
func (m *member) fill(role string) (open []*http.Response) {
	m.t.Helper()
	for range 2 * consoles.MaxConsoles {
		req, _ := http.NewRequest("GET", "http://console/api/v1/events", nil)
		req.Header.Set("Authorization", "Bearer alice:"+role)
		res, err := m.browser().Do(req)
		if err != nil {
			m.t.Fatal(err)
		}
		m.t.Cleanup(func() { res.Body.Close() })
		if res.StatusCode != http.StatusOK {
			break
		}
		open = append(open, res)
	}
	return open
}

func TestOpenConsolesLockNobodyOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2", "n3", "n4", "n5")
		followers := []*member{c["n2"], c["n3"], c["n4"], c["n5"]}
		unblock := make(chan struct{})
		defer synctest.Wait()
		defer close(unblock)
		c["n1"].extra = func(http.ResponseWriter, *http.Request) { <-unblock }
		slow, _ := http.NewRequest("GET", "http://console/api/v1/x/slow", nil)
		slow.Header.Set("Authorization", "Bearer alice:operator")
		for _, m := range followers {
			viewers, admins := len(m.fill("viewer")), len(m.fill("admin"))
			if viewers != consoles.Limit(access.Viewer) || viewers+admins != consoles.MaxConsoles {
				t.Errorf("%s: got %d feeds for viewers and %d for admins", m.id, viewers, admins)
			}
			for range maxRequests {
				go func() {
					answer, err := m.browser().Do(slow.Clone(t.Context()))
					if err == nil {
						answer.Body.Close()
					}
				}()
			}
		}
		synctest.Wait()

		if n := c["n1"].admin.count(); n != 0 {
			t.Errorf("consoles use %d admin streams of the leader", n)
		}
		for _, m := range followers {
			if a := m.ask("POST", "/api/v1/actions/pause-job", nil); a.status != 200 {
				t.Errorf("an action through %s: got %+v", m.id, a)
			}
			if a := m.ask("GET", "/api/v1/overview", nil); a.status != 200 {
				t.Errorf("the health through %s: got %+v", m.id, a)
			}
		}
	})
}
