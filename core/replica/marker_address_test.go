package replica

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

// desk runs one server without a configuration file at a time. Its data directories have names.
type desk struct {
	*site
	root string
}

const (
	defaultDir   = "default"
	usualAddress = "127.0.0.1:7"
	otherAddress = "127.0.0.2:7"
)

// atDesk runs a test when a server with the named directory serves at the usual address.
func atDesk(t *testing.T, dir string, do func(d desk)) {
	d := desk{root: t.TempDir()}
	noError(t, os.WriteFile(d.markerPath(), nil, 0o600))
	onSite(t, 1, func(s *site) {
		d.site = s
		do(d)
	}, oneSegment, func(o *Options) { d.configure(o, dir, usualAddress) })
}

func (d desk) markerPath() string { return filepath.Join(d.root, "has-served") }

func (d desk) configure(o *Options, dir, listen string) {
	o.DataDir = filepath.Join(d.root, dir)
	server := markerfile.NewServer(d.markerPath()+"@"+listen, o.DataDir, listen)
	o.Marker = markerfile.OfAddress(d.markerPath(), filepath.Join(d.root, defaultDir), server)
	o.HasServed = func() bool {
		info, err := os.Stat(d.markerPath())
		return err == nil && info.Size() > 0
	}
	hasServed := o.HasServed
	o.EarlierLife = func() string {
		if listen == usualAddress && hasServed() {
			return "it has served"
		}
		return ""
	}
}

// wantStart starts a server, and checks whether it waits. Unless it does, it must grant with a higher token.
func (d desk) wantStart(dir, listen string, waits bool) {
	d.t.Helper()
	d.configure(&d.options[0], dir, listen)
	d.boot(0)
	d.mesh.run(3 * time.Second)
	st := d.nodes[0].Status()
	if isWaiting := st.Delayed || st.GracePeriod > 0; isWaiting != waits || !waits && !st.Ready {
		d.t.Fatalf("%s at %s: want a wait: %t, got %+v", dir, listen, waits, st)
	}
	if !waits {
		d.useOnce()
	}
}

// useOnce acquires and releases a lock.
func (d desk) useOnce() {
	d.t.Helper()
	r := d.acquire("once")
	if r.Status != lock.Granted || r.Token <= d.highest {
		d.t.Fatalf("got %+v, want a token above %d", r, d.highest)
	}
	d.highest = r.Token
	d.run(lock.Command{Kind: lock.KindRelease, Key: "once", Token: r.Token})
}

func (d desk) crash() { d.haltWithoutMarker(0) }

func (d desk) remove(dir string) { d.must(os.RemoveAll(filepath.Join(d.root, dir))) }

func TestAnotherDirectoryWaitsUnlessTheLastServerStoppedIdle(t *testing.T) {
	endings := map[string]func(d desk){
		"idle":    func(d desk) { d.useOnce(); d.halt(0) },
		"held":    func(d desk) { d.hold(1); d.halt(0) },
		"crashed": desk.crash,
	}
	for _, change := range []string{"default a", "a default", "a b", "a a", "default default"} {
		from, to, _ := strings.Cut(change, " ")
		for name, end := range endings {
			t.Run(change+" "+name, func(t *testing.T) {
				atDesk(t, from, func(d desk) {
					end(d)
					d.remove(to)
					d.wantStart(to, usualAddress, name != "idle" || change == "default default")
					if st := d.nodes[0].Status(); !st.LostData && st.LostAt.IsZero() {
						d.t.Error("no loss is reported")
					}
				})
			})
		}
	}
}

func TestSwitchingBetweenDirectoriesWaitsOnlyForAHeldLock(t *testing.T) {
	atDesk(t, defaultDir, func(d desk) {
		first := d.nodes[0].Status().Next
		for _, dir := range []string{"a", defaultDir, "a", "b", "a"} {
			d.halt(0)
			d.wantStart(dir, usualAddress, false)
		}
		if d.highest >= first+lock.TokenJump {
			d.t.Errorf("the tokens have jumped from %d to %d", first, d.highest)
		}
		d.hold(1)
		d.halt(0)
		d.wantStart("b", "0.0.0.0:7", true)
		d.safe()

		d.halt(0) // without a lock, but the first holder may still have one
		d.wantStart("c", usualAddress, true)
	})
}

func TestStopDuringTheWaitDoesNotEndIt(t *testing.T) {
	atDesk(t, "a", func(d desk) {
		d.hold(1)
		for _, dir := range []string{"b", "b", "c"} {
			d.halt(0)
			d.wantStart(dir, usualAddress, true)
		}
		d.halt(0)
		d.wantStart("a", usualAddress, false)
		d.safe()
	})
}

func TestServersAtOtherAddressesDoNotMatterUntilTheirDataMoves(t *testing.T) {
	atDesk(t, "a", func(d desk) {
		d.hold(1)
		for range 2 {
			d.crash()
			d.wantStart("b", otherAddress, false)
			d.crash()
			d.wantStart("a", usualAddress, false)
		}
		d.crash()
		d.wantStart("b", otherAddress, false)
		d.halt(0)
		d.wantStart("b", usualAddress, true)
		d.safe()
	})
}

func TestServerOnAllInterfacesWaitsForEachOfItsPredecessors(t *testing.T) {
	atDesk(t, "a", func(d desk) {
		d.hold(1)
		d.halt(0)
		d.wantStart("b", otherAddress, false)
		d.halt(0)
		d.wantStart("b", "0.0.0.0:7", true)
	})
}

func TestMovedDirectoryCausesNoWait(t *testing.T) {
	atDesk(t, defaultDir, func(d desk) {
		d.hold(1)
		d.halt(0)
		d.must(os.Rename(filepath.Join(d.root, defaultDir), filepath.Join(d.root, "a")))
		d.wantStart("a", usualAddress, false)
		d.safe()
	})
}
