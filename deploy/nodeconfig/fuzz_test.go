package nodeconfig

import (
	"maps"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
)

func FuzzRecord(f *testing.F) {
	f.Add(`{"format":1,"stamp":"a","files":[{"name":"tokens","stored":"ABCDEFGH-tokens"}],"lists":{"tokens":{"merged":"YQ=="}}}`)
	f.Add(`{"format":1,"files":[{"name":"tokens","stored":"ABCDEFGH-/../../secret"}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		r, _ := parseRecord([]byte(text))
		for _, file := range r.Files {
			if filepath.Dir(store("data").path(file.Stored)) != filepath.Join("data", storeDir) {
				t.Errorf("%q is outside of the store", file.Stored)
			}
		}
	})
}

// Without edits on the machine, a merge gives the received file. Without changes in the bundle, it gives the edited one.
func FuzzMerge(f *testing.F) {
	f.Add("a 1\n# b 2\nc\n", "a 2\nd 4\nd 5\n")
	f.Add("[[credential]]\nname = 'a'\n", "")
	f.Add("tls = 1\n[[namespace]]\nprefix = 'a'\n[[x.y]]\nz = 1\n", "[tls]\ncert = 'c'\n[[namespace]]\nprefix = 'a'\nmax_locks = 1\n")
	f.Fuzz(func(t *testing.T, one, other string) {
		for _, parse := range []func([]byte) ([]entry, error){
			parseTokens, parseCredentials, func(data []byte) ([]entry, error) { return parseSettings("file", data) },
		} {
			a, errA := parse([]byte(one))
			b, errB := parse([]byte(other))
			if errA != nil || errB != nil {
				continue
			}
			for _, merged := range [][]entry{threeway.Merge(a, a, b), threeway.Merge(b, a, a)} {
				if !maps.Equal(threeway.Texts(merged), threeway.Texts(b)) {
					t.Errorf("got %v, want %v", merged, b)
				}
			}
			if both := threeway.Merge(a, nil, b); len(both) > 0 && both[0].setting != nil {
				formatSettings(both, filepath.Clean) // it may fail, but not panic
			}
		}
	})
}
