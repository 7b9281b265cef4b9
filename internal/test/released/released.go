// Package released gives tests access to earlier versions of Ticketing. It provides their source code and programs from the git
// history, and files that those programs wrote. docs/reference/guarantees.md says what must keep working.
package released

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// The commits that count as released. V0_1 is version 0.1.0, and Preview is the unnumbered version before it.
const (
	Preview = "98929e1"
	V0_1    = "35354a9"
	V0_2    = "9031919"
	V0_3    = "6972cd6"
	V0_4    = "a8a341c8"
	V0_5    = "3926be2b"
	V0_6    = "05853055"
	V0_7    = "a3fa30f8"
	V0_8    = "22365ad0"
	V0_9    = "f7f39a67"
	V0_10   = "59537c45"
	V0_11   = "8513bb10"
)

// Latest is the newest release. Programs that follow its manual must keep working, and a cluster upgrades from it.
const Latest = V0_11

// LatestVersion is the number of the release Latest.
const LatestVersion = "0.11.0"

// All has every release, the oldest first.
var All = []string{Preview, V0_1, V0_2, V0_3, V0_4, V0_5, V0_6, V0_7, V0_8, V0_9, V0_10, V0_11}

// SkipUnlessUpgradeTest skips an upgrade test that takes too long for CI, unless "make upgrade-test" runs it.
func SkipUnlessUpgradeTest(t *testing.T) {
	t.Helper()
	if os.Getenv("LONG_UPGRADES") == "" {
		t.Skip("is slow, so only make upgrade-test runs it")
	}
}

// Recording names the files that a release wrote at a feature level.
type Recording struct {
	Name  string // for Files
	Level uint32
}

// HasSingle reports whether the recording has the files of a single server. The preview stored only clusters. Since
// 0.11.0, only a cluster with an unhealthy member stays below level 11.
func (r Recording) HasSingle() bool {
	const baseLevel = 11
	release, _, _ := strings.Cut(r.Name, "-")
	risesAtOnce := slices.Index(All, release) >= slices.Index(All, V0_11)
	return release != Preview && (!risesAtOnce || r.Level >= baseLevel)
}

// Recordings has each level of each release, the oldest first.
var Recordings = []Recording{
	{Preview, 1},
	{V0_1, 1},
	{V0_2 + "-level1", 1},
	{V0_2 + "-level2", 2},
	{V0_2 + "-level3", 3},
	{V0_2 + "-level4", 4},
	{V0_2 + "-level5", 5},
	{V0_3 + "-level1", 1},
	{V0_3 + "-level2", 2},
	{V0_3 + "-level3", 3},
	{V0_3 + "-level4", 4},
	{V0_3 + "-level5", 5},
	{V0_3 + "-level6", 6},
	{V0_3 + "-level7", 7},
	{V0_4 + "-level1", 1},
	{V0_4 + "-level2", 2},
	{V0_4 + "-level3", 3},
	{V0_4 + "-level4", 4},
	{V0_4 + "-level5", 5},
	{V0_4 + "-level6", 6},
	{V0_4 + "-level7", 7},
	{V0_4 + "-level8", 8},
	{V0_4 + "-level9", 9},
	{V0_5 + "-level1", 1},
	{V0_5 + "-level2", 2},
	{V0_5 + "-level3", 3},
	{V0_5 + "-level4", 4},
	{V0_5 + "-level5", 5},
	{V0_5 + "-level6", 6},
	{V0_5 + "-level7", 7},
	{V0_5 + "-level8", 8},
	{V0_5 + "-level9", 9},
	{V0_5 + "-level10", 10},
	{V0_6 + "-level1", 1},
	{V0_6 + "-level2", 2},
	{V0_6 + "-level3", 3},
	{V0_6 + "-level4", 4},
	{V0_6 + "-level5", 5},
	{V0_6 + "-level6", 6},
	{V0_6 + "-level7", 7},
	{V0_6 + "-level8", 8},
	{V0_6 + "-level9", 9},
	{V0_6 + "-level10", 10},
	{V0_6 + "-level11", 11},
	{V0_7 + "-level1", 1},
	{V0_7 + "-level2", 2},
	{V0_7 + "-level3", 3},
	{V0_7 + "-level4", 4},
	{V0_7 + "-level5", 5},
	{V0_7 + "-level6", 6},
	{V0_7 + "-level7", 7},
	{V0_7 + "-level8", 8},
	{V0_7 + "-level9", 9},
	{V0_7 + "-level10", 10},
	{V0_7 + "-level11", 11},
	{V0_8 + "-level1", 1},
	{V0_8 + "-level2", 2},
	{V0_8 + "-level3", 3},
	{V0_8 + "-level4", 4},
	{V0_8 + "-level5", 5},
	{V0_8 + "-level6", 6},
	{V0_8 + "-level7", 7},
	{V0_8 + "-level8", 8},
	{V0_8 + "-level9", 9},
	{V0_8 + "-level10", 10},
	{V0_8 + "-level11", 11},
	{V0_9 + "-level1", 1},
	{V0_9 + "-level2", 2},
	{V0_9 + "-level3", 3},
	{V0_9 + "-level4", 4},
	{V0_9 + "-level5", 5},
	{V0_9 + "-level6", 6},
	{V0_9 + "-level7", 7},
	{V0_9 + "-level8", 8},
	{V0_9 + "-level9", 9},
	{V0_9 + "-level10", 10},
	{V0_9 + "-level11", 11},
	{V0_10 + "-level1", 1},
	{V0_10 + "-level2", 2},
	{V0_10 + "-level3", 3},
	{V0_10 + "-level4", 4},
	{V0_10 + "-level5", 5},
	{V0_10 + "-level6", 6},
	{V0_10 + "-level7", 7},
	{V0_10 + "-level8", 8},
	{V0_10 + "-level9", 9},
	{V0_10 + "-level10", 10},
	{V0_10 + "-level11", 11},
	{V0_11 + "-level1", 1},
	{V0_11 + "-level2", 2},
	{V0_11 + "-level3", 3},
	{V0_11 + "-level4", 4},
	{V0_11 + "-level5", 5},
	{V0_11 + "-level6", 6},
	{V0_11 + "-level7", 7},
	{V0_11 + "-level8", 8},
	{V0_11 + "-level9", 9},
	{V0_11 + "-level10", 10},
	{V0_11 + "-level11", 11},
}

// Since returns the recordings with a single server, of a release and of all later ones. For the name of a recording,
// it leaves out the lower levels.
func Since(name string) []Recording {
	first := slices.IndexFunc(Recordings, func(r Recording) bool { return strings.HasPrefix(r.Name, name) })
	isLeftOut := func(r Recording) bool { return r.Level < Recordings[first].Level || !r.HasSingle() }
	return slices.DeleteFunc(slices.Clone(Recordings[first:]), isLeftOut)
}

// Newest returns the recording at the highest level of a release, and that of each later release. Only those have all kinds of files.
func Newest(since string) []Recording {
	all := Since(since)
	var newest []Recording
	for i, r := range all {
		endsRelease := i == len(all)-1 || all[i+1].Level <= r.Level
		if endsRelease {
			newest = append(newest, r)
		}
	}
	return newest
}

// Includes reports whether a decoded JSON value has all that a release wrote. Later versions may add fields.
func Includes(value, written any) bool {
	switch written := written.(type) {
	case map[string]any:
		object, _ := value.(map[string]any)
		for name, field := range written {
			if !Includes(object[name], field) {
				return false
			}
		}
		return true
	case []any:
		list, _ := value.([]any)
		return slices.EqualFunc(list, written, Includes)
	}
	return value == written
}

// Source returns a directory with the sources of a commit. All tests share it, so they must not change it.
// Of the releases, only the latest may be built. Tests of older ones use their recorded files.
func Source(t testing.TB, commit string) string {
	t.Helper()
	if commit != Latest && slices.Contains(All, commit) {
		t.Fatalf("%s is older than the latest release: record the files that the test needs", commit)
	}
	return cached(t, commit, func(dir string) { extract(t, archiveOf(t, commit), "-xf", dir) })
}

// Part returns a copy of one file or directory of any commit's sources, for a test that reads it and compiles nothing.
func Part(t testing.TB, commit, path string) string {
	t.Helper()
	dir := t.TempDir()
	extract(t, archiveOf(t, commit, path), "-xf", dir)
	return filepath.Join(dir, path)
}

// archiveOf returns a tar archive with these paths of a commit, or with all its files.
func archiveOf(t testing.TB, commit string, paths ...string) []byte {
	t.Helper()
	root, err := exec.Command(need.Tool(t, "git"), "rev-parse", "--show-toplevel").Output()
	if err != nil {
		need.Missing(t, "the git history: %v", err)
	}
	args := append([]string{"-C", strings.TrimSpace(string(root)), "archive", commit}, paths...)
	archive, err := exec.Command("git", args...).Output()
	if err != nil {
		need.Missing(t, "commit %s (git fetch --unshallow): %v", commit, err)
	}
	return archive
}

// Program returns the program ticketing of a commit.
func Program(t testing.TB, commit string) string {
	t.Helper()
	source := Source(t, commit)
	return filepath.Join(cached(t, commit+"-bin", func(dir string) {
		if out, err := exec.Command("go", "build", "-C", source, "-buildvcs=false", "-o", dir, "./cmd/ticketing").CombinedOutput(); err != nil {
			t.Fatalf("build %s: %v\n%s", commit, err, out)
		}
	}), "ticketing")
}

//go:embed testdata/*.tar.gz
var archives embed.FS

// sums keeps the archives from being recorded again.
var sums = map[string]string{
	Preview: "4c004d0d20e55b94ba5a104ab2ef06dcefe8bc1d7f439ce27b22520174249211",
	V0_1:    "4478be9f7a1c0eb47fa9095d7607ad4ecb75d44ef4247ee161f00f0bea63f985",

	V0_2 + "-level1": "f112525efeab99bb2130b22570e1cb9d1a1da65142b020f365df96b74f7f90b5",
	V0_2 + "-level2": "5dfc5cf592a578011efac326275839e051d97fcc43305f07df730d0eaf40800e",
	V0_2 + "-level3": "8c7ecd78d25ffc6bc819fcfccae0f14dd119f43e3de668065edf02638bcd536c",
	V0_2 + "-level4": "d45474658c2223fc4f6a1743a55e40c6549a824caa8d0cdc6de2653ce2dd71e2",
	V0_2 + "-level5": "719d67d37ed89e1ed4ec630c7b6c5ce426e983ffca1ef5a8a2eedf00bd77887e",

	V0_3 + "-level1": "72a990bd435fbc13730b910424c31766a65accef6e7cc7ff135cd3bbf80e7bd4",
	V0_3 + "-level2": "966cc6e638ae599e104d9865c731c9d3acd48ddcf5b1ea155c13937bef1fff8e",
	V0_3 + "-level3": "35a462acf1390273a5c4fb7025064bef93acf0e762c27ef9dd598a3a7b278882",
	V0_3 + "-level4": "658b60aae6bb6502e26f734ba272f32723e7fd249fe7534050d8de47a325d4c1",
	V0_3 + "-level5": "f094a10a7323608ba6b6d68f09f642a88a4a292ee41d45b82832ed8e06a126c4",
	V0_3 + "-level6": "492340900ac480ccd06c2217eecf87f55e3fc43df0c05807e34b58ab4ac73991",
	V0_3 + "-level7": "e3fb429cce60adb58436af8b571de48900be9736f5ac0ccec4909ffcd1772d68",

	V0_4 + "-level1": "992a77e1f37396c437c20ed5b305ae72dcb2a62f0c69644d8b9f4b6df1ef64fd",
	V0_4 + "-level2": "ea20332c9bde69f9dc2d8b2bc05687e16bf379c6352520ecbd44284dfde22422",
	V0_4 + "-level3": "c442ce751da0cb4a14401d3e535ce2e4e6f2ec486392d3a4f83aa23d59ada5dc",
	V0_4 + "-level4": "e687ed9be3efbce6bda433281a8bdcdf189b91bd2af304a954c584ac6badef2e",
	V0_4 + "-level5": "436e094bf274692094888bf33675584ec496a7ead1d5d5d29c001f3f2f0fc348",
	V0_4 + "-level6": "5469d1ecf0ebba1f44da0af7b54d33d3b9a437652efef73560b3e8d80a4a3cba",
	V0_4 + "-level7": "e93af7d89b21fbb6a6c08d521d0dd1dc62aa19b2238a7b47bea096884e9ec2ee",
	V0_4 + "-level8": "a6023b4961806c578f8622c38d53950739f6cc755671248904d47f61cd2c030d",
	V0_4 + "-level9": "73f8e7626b6ef30ed19c163b92d5ce90117ecbb299c98a54a4d413ea951a9041",

	// Crontabs before and after "crontab wrap", and Kubernetes bundles that need a conversion.
	V0_4 + "-crontabs":   "599d79f60f53ad47dd1ac18fdac6048bddce3ddd9d8dc5af8202bedda6eeec9c",
	V0_4 + "-kubernetes": "1148c8e20a789686e48fe2cfc92b1cc38d6a490dada85c89685f0b9087e0c67a",

	V0_5 + "-level1":  "a327bb4b60838449817ee3913440a790f0ac298b6e1f14333dd6ee8122d0ca0d",
	V0_5 + "-level2":  "04ac47dd946ff84a5b2e826f9aeea0e2a9fc85dd7e021bfb27c83b91818cdb3b",
	V0_5 + "-level3":  "9241ee0d417c0bedacd315efcd6e5094060caeea4b9a68ade75cd482aed21c74",
	V0_5 + "-level4":  "102731cf2e24cfa4def7d2e6f7fc61df8690d2fa24d7512899a17b7c276158b8",
	V0_5 + "-level5":  "3d37fb0edf5366ee6e5241590b0b2c8dbbd1cba9a2d567c4721102bcead7dedc",
	V0_5 + "-level6":  "0acaf17c72b498e86f3809367792fe7d530f546d0993ed892f0e35dc32e472e5",
	V0_5 + "-level7":  "9ac0b45ea5bbb92c5a94882f42272fc42463d867201d21ef5f518db46bf0d7ba",
	V0_5 + "-level8":  "e83d3b1ccfdc179e3865fe0ad243b8adc990f3f28a5bcafe0681423075fe7410",
	V0_5 + "-level9":  "1e389c0b7ca661f0f9747a8c37ec0badff6d79abc8673e3f0e3e428019088aeb",
	V0_5 + "-level10": "5f7d3750c482145555e99d200d1b151f2188e34970983d58c6339693c57cde36",

	V0_6 + "-level1":  "4e7df988982e37f5d18ac284b8a896fd5c35e56619f44730ede9608fb3d1337a",
	V0_6 + "-level2":  "9eb081ba61e4a2e38055e4760ffa17f7702abc771ebb8c54bf91bed55a22aab3",
	V0_6 + "-level3":  "bb6802a372ce9f7768d1cb73b741f8a321a5ea1cf67bc0b2f4e2f3fa132191d4",
	V0_6 + "-level4":  "e019c6bfe9ad71566e8da2bfd8c684b595ccabfcf180c7ae736797f3268b3022",
	V0_6 + "-level5":  "2f466df2019dfbd6756427cf180ba7c595c574b4a94c83505a02d1d409856a48",
	V0_6 + "-level6":  "5c7d65c53920512de5595f5c66d8c30cf2300d306358b38143e6a2067d74718d",
	V0_6 + "-level7":  "3305eda528473434bfc7d1073758f1c8130e3e6b222b6ceca2839241b9eccdd4",
	V0_6 + "-level8":  "8016b6ecc866c7ef9564883bb535cea558e42c45db28b3ee0c1a0e7045913903",
	V0_6 + "-level9":  "e98dd9b39d39d767aecb02b2cce70017747305265e2b54731f154d330cbf8141",
	V0_6 + "-level10": "c26bf9612b5da7641e7537b8bde392e1300f6939268fca3828c048a439a1c242",
	V0_6 + "-level11": "c4812166a9b97a5458b879e3dfa0920c3209b9fc2f4f800c1299df785944f4d6",

	V0_7 + "-level1":  "eb5294b8436be88e59868cff32e49b1187f2a50a43d36a314c74d265148b7763",
	V0_7 + "-level2":  "0cf01010f983be6956957126dbf84b88f81e552a15a8c45530372ae2f9da9977",
	V0_7 + "-level3":  "ef6a844b7e45ccffe8c33f1f01ed5e01058d8e6d136b861fd89138eff2bd6b96",
	V0_7 + "-level4":  "c57a50d256f3f4f6f7523b103c89e6d482bca4203aa29e5a2f288f8102ab3926",
	V0_7 + "-level5":  "98b115bc719842aedfc71786086b3e3aa6baf76c9820f29009c8427975e143d1",
	V0_7 + "-level6":  "bbbc83398cf6a9436fe8c5086c9ce53f12af4e53eafa801a6fda7e3d9ea51dd7",
	V0_7 + "-level7":  "b35c5b5c3ade59039580fdc4bdddd8e1dff4a6ddaedb2f9fb358f705e6e5c2ba",
	V0_7 + "-level8":  "d536bb6dd8cb05e7b2ac95bda6d759c675ff38354871b3766a2de747e00328a3",
	V0_7 + "-level9":  "8c9e1d3e19dda38d24be02e628efcc786a141e0a78772e883cd03329268a98b5",
	V0_7 + "-level10": "b43edf4b2e59452ac3a5f42756b1641d959a2206659273b459b423ba48a4aaa0",
	V0_7 + "-level11": "60378699d4b30c1578025c0e88ad47681ab929ca0647742ba50da86e449a9987",

	V0_8 + "-level1":  "5161e4a020f08b2479953b2166b517bcfa34ae7c94bf06c646efa66389cd578f",
	V0_8 + "-level2":  "cac97c200b2d4880fe49437480feecb0ec5e23d9f0ef7221262feb9e669176da",
	V0_8 + "-level3":  "eea29386d67e3cc432d2c185d78cf21ea2cf7877ba74ef6cd3a008c61fcafcb1",
	V0_8 + "-level4":  "2a92e743b195d781bfecc78a18e61fe597094f24ded6174bbcce1984da1d7876",
	V0_8 + "-level5":  "558a8d9544a29793ee2224c8ba162b74d164f1c537f4b0104d30e2da516b31b1",
	V0_8 + "-level6":  "f61b62b5ea258ecf04e895d3ff1d669dbb636a938e466b1285e4ca9f0fdaa54d",
	V0_8 + "-level7":  "615046ddab900dc55a44243b36ad9060c7e09df22288aa57207d407cd2162792",
	V0_8 + "-level8":  "b90caa16bfcc82dcb409c894868b314ee78ca65aba769f92353e9a2b12ec88f9",
	V0_8 + "-level9":  "6231f3002b28495718200860aa5d5f344cec1cb07f9680284a15bb0333f27663",
	V0_8 + "-level10": "737cb834cdfe333e942fd83d15244a911ad8b4831c5761daee511fce32c57e52",
	V0_8 + "-level11": "2e7ce409e56b6db08b133ed274b25dfd6b841ced2190bc81e662d54f3dcc134e",

	V0_9 + "-level1":  "dbf4847734623f5dbe605ddb51d0057cf6265c3aa525bd881aba9ce5047e9d53",
	V0_9 + "-level2":  "0fd7d7219bc76600eaa6facd16da4569777448af3ebf48304b2ca85d19554bbb",
	V0_9 + "-level3":  "fed6b7105fd801de5e8d2c039d759b5050d9b08ba2614459c647b63d592fe991",
	V0_9 + "-level4":  "642cfa7c3b1d448289422487e9d683bdce9f43bfd7f78cbf842b7553a080e189",
	V0_9 + "-level5":  "35c6374d83fccd948cc45392a61e7fa5f98526465ec61173925ebcedcdd0010f",
	V0_9 + "-level6":  "4ec44aadfb6f8380a0e3e34dd70776c8a17e95f2749b835103a3010ce8799e80",
	V0_9 + "-level7":  "dd8d1afbafed4a25c229e694a10b3791f0b800a10087420987593cc70dedbde6",
	V0_9 + "-level8":  "cc805cf6d0700334c764e4f2b0713485a76031564a775f65d4d524c08a0eef02",
	V0_9 + "-level9":  "eecf584e85ccd3e5174f963938cf9b1249ececdbc03ad0359bdf88bc28532278",
	V0_9 + "-level10": "20ac2ac0d9351721b5b088869ad8e1a6d53f64740741c1b556b9d318f8311b82",
	V0_9 + "-level11": "70ad0b8857530d058206262dbee5d149276fe9fbcecb24ba571c3681f1accd20",

	V0_10 + "-level1":  "a7a1aacadec1d3d5ba8f544ccb821fd5e52baa61ba0fc2f60d451eff38dd87a9",
	V0_10 + "-level2":  "2328688a0344a18ba558b7948a68ddd6d59c5d833aa1c75bc8aa5a525e033aef",
	V0_10 + "-level3":  "6ba82ee855ead82029d681b792d91067ba5c567fc00db38314ba170373eb40fd",
	V0_10 + "-level4":  "a8f62528a7e30de7d7c269811f7cbdfa3d9dabb2cb7df0a7c2be679bba129724",
	V0_10 + "-level5":  "87fc96ec79ace7d984db6a8441f0cb7f87e33c8ad6a848849cc9fe47ee5f4bb4",
	V0_10 + "-level6":  "8c6b6fddcf6a02f9c6a4202e51a4841a0c5f4815918dee57e7e164b2f8b86cf6",
	V0_10 + "-level7":  "60d03603e74ac84414f044d1c0c91efd1a9ee65b20d1884e9e7269f1033e65eb",
	V0_10 + "-level8":  "f6202a89682e469a800e715e2004582257e6e8af6e93db26fbe7c090324400bf",
	V0_10 + "-level9":  "e0fb3eb80ade5fef6da916ba3bf4fd98ea43c4947ad766b84ea36bdc728447c9",
	V0_10 + "-level10": "35a88ebd486f164a8047e6870d33c83d603e595ccae8fb6b823463dfdcca3659",
	V0_10 + "-level11": "30e6cb3dfe8fc436e48631d631ef7d60a5152840a9405c19b273eee062c30c44",

	V0_11 + "-level1":  "5ddb2c4dd25c33a25b1e8d3e7b07185e72d5a1e3e0ae4823dbcee3443d730574",
	V0_11 + "-level2":  "5f909732b5436c4cd43959b89149bef9f1dfefe4d237ec7305a59befd4b143fb",
	V0_11 + "-level3":  "975f3f6eb195dad19d31291112440bfa99e6b17859e42f5acdcced24197b868d",
	V0_11 + "-level4":  "3a195453698e407a4d316c4e9bd38cc2fd4eeef749c039d32381c8f9f53b0b40",
	V0_11 + "-level5":  "456b6bed5099492405f79debc56e0babd5f96b51c10b75996ffb31f3119a5c4d",
	V0_11 + "-level6":  "1e1558aa7de6319c455d2b5f4c5a6647d547055207a4d76630bf3db83cf0f630",
	V0_11 + "-level7":  "19340d477e32904c383f3441542afe1b21c9dbaa6a1860451dd0e10312862886",
	V0_11 + "-level8":  "32bb3a0c677cf42f53591189f5cd1a82db632c5640d982d2c68332a23fda7f98",
	V0_11 + "-level9":  "ea01c1ed8c43e0dc6a9b6a50f7bf64421cd31d2664604e05cb9bf22d86a80403",
	V0_11 + "-level10": "472de590019a73362c8ee2a123edae79c8c8014b03886308c29ba9a82b3faf85",
	V0_11 + "-level11": "9891ce98c420a9418bbd6ce827f9a00273163a1dc7d0c4ed1e1f5d0749b192a9",
}

// Files returns a new directory with files of a recording. testdata/record.sh lists their names.
func Files(t testing.TB, recording string, names ...string) string {
	t.Helper()
	archive, err := archives.ReadFile("testdata/" + recording + ".tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprintf("%x", sha256.Sum256(archive)) != sums[recording] {
		t.Fatalf("the files of %s have changed: restore them from the git history", recording)
	}
	dir := t.TempDir()
	extract(t, archive, "-xzf", dir, names...)
	return dir
}

func extract(t testing.TB, archive []byte, flags, dir string, names ...string) {
	t.Helper()
	tar := exec.Command(need.Tool(t, "tar"), append([]string{flags, "-", "-C", dir}, names...)...)
	tar.Stdin = bytes.NewReader(archive)
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
}

// filling keeps parallel tests from building the same program.
var filling sync.Mutex

// cached returns a directory in the user's cache. If it doesn't exist, fill writes its content first.
func cached(t testing.TB, name string, fill func(dir string)) string {
	t.Helper()
	filling.Lock()
	defer filling.Unlock()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache, "ticketing-releases", name)
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	temp := fmt.Sprint(dir, ".", os.Getpid())
	if err := os.MkdirAll(temp, 0o755); err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(temp)
	fill(temp)
	if err := os.Rename(temp, dir); err != nil && !os.IsExist(err) { // the tests of another package may be faster
		t.Fatal(err)
	}
	return dir
}
