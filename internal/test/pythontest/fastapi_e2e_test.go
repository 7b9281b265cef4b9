//go:build e2e && unix

package pythontest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	crowdSize    = 200 // concurrent requests
	crowdKeys    = 100
	crowdTimeout = 2 * time.Minute
)

// turn is the time for which one request had its lock, in nanoseconds of the application's clock.
type turn struct {
	Key          string
	Token        uint64
	Began, Ended int64
}

// FastAPI serves 200 concurrent requests with a lock each. None fails or overlaps with another, although the leader is
// killed among them, and the library logs nothing while the cluster is healthy.
func TestFastAPIThroughKilledLeader(t *testing.T) {
	bin := integrationVenv(t)
	cluster := testcluster.Start(t, testcluster.Options{TLS: true})
	app, url := startFastAPI(t, bin, cluster)
	leader := cluster.Leader()

	turns := sendCrowd(t, url, 2, func() {})
	if app.Log() != "" {
		t.Errorf("the application logged before the kill:\n%s", app.Log())
	}
	turns = append(turns, sendCrowd(t, url, 2, leader.Kill)...)

	slices.SortFunc(turns, func(a, b turn) int { return cmp.Compare(a.Began, b.Began) })
	last := map[string]turn{}
	for _, next := range turns {
		previous := last[next.Key]
		isInOrder := previous.Ended <= next.Began && previous.Token < next.Token
		if !isInOrder {
			t.Errorf("%+v overlaps with %+v, or has no greater token", next, previous)
		}
		last[next.Key] = next
	}
}

// startFastAPI returns the application and its URL, which accepts connections at once. It logs only warnings and errors.
func startFastAPI(t *testing.T, bin string, cluster *testcluster.Cluster) (*testcluster.Process, string) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	socket, err := listener.File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()

	library := filepath.Join(testenv.Root(t), "clients/python")
	cmd := exec.Command(bin+"/python", "-m", "uvicorn", "--fd=3", "--log-level=warning", "--timeout-keep-alive=120", "fastapi_crowd:app")
	cmd.ExtraFiles = []*os.File{socket}
	cmd.Env = append(os.Environ(), cluster.Env()...)
	cmd.Env = append(cmd.Env, "PYTHONPATH="+library+"/src:"+library+"/integration/apps", "PYTHONDONTWRITEBYTECODE=")
	return testcluster.Run(t, cmd), "http://" + listener.Addr().String()
}

// sendCrowd lets each caller of the crowd send some requests in a row. It calls disturb after the first answer.
func sendCrowd(t *testing.T, url string, requests int, disturb func()) []turn {
	client := &http.Client{Timeout: crowdTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: crowdSize}}
	defer client.CloseIdleConnections()
	answers := make(chan turn, crowdSize*requests)
	var callers sync.WaitGroup
	defer callers.Wait()
	for caller := range crowdSize {
		callers.Go(func() {
			for range requests {
				answer, err := order(client, fmt.Sprint(url, "/orders/", caller%crowdKeys))
				if err != nil {
					t.Error(err)
				}
				answers <- answer
			}
		})
	}

	turns := []turn{<-answers}
	disturb()
	for len(turns) < cap(answers) {
		turns = append(turns, <-answers)
	}
	if t.Failed() {
		t.FailNow()
	}
	return turns
}

func order(client *http.Client, url string) (answer turn, err error) {
	response, err := client.Post(url, "", nil)
	if err != nil {
		return answer, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return answer, fmt.Errorf("%s: %s", url, response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&answer)
	return answer, err
}
