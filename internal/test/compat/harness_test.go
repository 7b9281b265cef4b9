package compat

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// root is the project's root, relative to this package.
const root = "../../.."

// frozen has the SHA-256 of each file that stands for a release. Add lines, but never change one.
var frozen = map[string]string{
	"testdata/05853055/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/05853055/names.txt":     "41af8440327448e0c09935428f621610f1f272f1c8466b58ce5a02bc46b4868c",
	"testdata/05853055/node.txt":      "8341dc3bae34d9b60aa50ad0ddd5b9cc76686c0afaec39713bf0e7444ad2c4be",
	"testdata/05853055/python.txt":    "4ef0f60fc000fc17620e8a63bdff085415725622f26730ddad51a78dab3e182e",
	"testdata/05853055/stored.tar.gz": "5cb93f6293a864400b0f42c78c98d60584e97bdfbff5be2763073f2145d8b8b3",
	"testdata/22365ad0/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/22365ad0/names.txt":     "95d8956028b6ba63fcb413268276b559219ae44d0e76745a490420848fe30e55",
	"testdata/22365ad0/node.txt":      "8b77aedd54172731b04408dd3a3b5dd2e586cb59e4c7384daaa2d7c076f01c52",
	"testdata/22365ad0/python.txt":    "b898d1d8d7342e7a8ca8726f3c806a21c3ef81b3116d5f92c3a401a835f15c87",
	"testdata/22365ad0/stored.tar.gz": "1dda668fd115856e451e9024a1bfa2d1570c286f04fde0468c611ee48939e1c5",
	"testdata/35354a9/names.txt":      "ec1b5c475eed71d991e83089997638d9938357c7ad8efa4624e1686a8604bd9c",
	"testdata/35354a9/stored.tar.gz":  "e5530cc42bdc1bf4ca6a8673025e89f67f80f4bea4c132856287912cb33f7691",
	"testdata/3926be2b/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/3926be2b/names.txt":     "11d7d6a5b958f2aa4ba0c588250b913fafe778749343daee14350d4578d39622",
	"testdata/3926be2b/node.txt":      "bde004868be06241c93705eaa65694b55def8c2a3f2f80167e85ef4f9f304352",
	"testdata/3926be2b/python.txt":    "4ef0f60fc000fc17620e8a63bdff085415725622f26730ddad51a78dab3e182e",
	"testdata/3926be2b/stored.tar.gz": "38cc468542ec6a312d64e6835a0705016d437c34959be57c0ae8e2d117914659",
	"testdata/59537c45/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/59537c45/names.txt":     "0c3017baa1001e2f359d7058c8cd53cffc45bfeb9a0dde5e500fe0dd0100edfb",
	"testdata/59537c45/node.txt":      "516621cbce5f9d101e3408b43a0eb235ffd9151c81e47c91aa6ee7aabac3a326",
	"testdata/59537c45/python.txt":    "ec974a419e3ce40b17961e76bc9c99031decc5056c3ab7922b1e6e5d60908375",
	"testdata/59537c45/stored.tar.gz": "65ef6c477867fbf64493a198df4af12dfd3f51588d1056a9f1830448f061cf13",
	"testdata/6972cd6/java.txt":       "b977821199fc880fa0f356e48b8a0ee1661b259a9ff4c921418787ad23e168f7",
	"testdata/6972cd6/names.txt":      "ac01217124f710c47a9b2e2cfe8a64cf42a803c62ce7c70d35a850d8a12fad5d",
	"testdata/6972cd6/python.txt":     "0a40b4230f057a4e4f6218c0ccd274a34d1499e33ff2e7a588bc60933a095a23",
	"testdata/6972cd6/stored.tar.gz":  "c258c3dcb4097211a0dd229a43ab4a92ae55ae7465922b69af514974e8a85ec0",
	"testdata/8513bb10/java.txt":      "10907c8c125d927c8c86866dae5b57c728fb37dc6caa9dc4cc5f462f81537522",
	"testdata/8513bb10/names.txt":     "8cbbbbbc3066ba497c6e91087ee180476845d0e54d619cf1411cfe5e8857af02",
	"testdata/8513bb10/node.txt":      "d07309bcb9502e17a891cce6f843eb017d8d2573334f34b5918e8215b307f435",
	"testdata/8513bb10/python.txt":    "34b6d0b703e37c6b4a8d01c5b1252016b7f23019600db35bf6edc5843e1767bd",
	"testdata/8513bb10/stored.tar.gz": "694412f56341a664330bb07db2a81a5faa955936cad4af0ed1796fa50ed86c1b",
	"testdata/9031919/java.txt":       "67b57c778052a7c2309498a2cc80695471d4c37ba49ff94155364faad26b7922",
	"testdata/9031919/names.txt":      "fc86fea43b8c404f13d8db335fba1eb05332760354057bbec0266d1bc8a9bd92",
	"testdata/9031919/python.txt":     "06fe813d3f7a974e0b5b2890f99089b6dfbf0635845aaf4f312f20469f80a61d",
	"testdata/9031919/stored.tar.gz":  "f4d0bda131484e7ed850e98ea2770b50523e2afcb2334bb943612cc2c25a609d",
	"testdata/98929e1/client.go":      "7ca1d7a3b3cdd6231e4dd50058c0e8064dd543d00965d21c5cc5f24bc3d345b7",
	"testdata/98929e1/names.txt":      "eb81fd0513451b9dfeab9ef9df6b3785d3a1f41ccd3eabb7cf259bc58a213229",
	"testdata/98929e1/stored.tar.gz":  "724694bcba0a6249484cbc70da2b1b07b546c009e16fafbf8a8d31d038a3dd16",
	"testdata/a3fa30f8/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/a3fa30f8/names.txt":     "522f8a8cb47cf2182d55574960a930af54919846e56b41e918f0adb99305350f",
	"testdata/a3fa30f8/node.txt":      "8341dc3bae34d9b60aa50ad0ddd5b9cc76686c0afaec39713bf0e7444ad2c4be",
	"testdata/a3fa30f8/python.txt":    "4ef0f60fc000fc17620e8a63bdff085415725622f26730ddad51a78dab3e182e",
	"testdata/a3fa30f8/stored.tar.gz": "f2c95d6c4dc078c4b6185cad148625eaa31e41bf1325756245948c182009092e",
	"testdata/a8a341c8/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/a8a341c8/names.txt":     "6af0a78f390c6d1aab6a02148bb6a4489aaec2236ccfe471936448402f626881",
	"testdata/a8a341c8/node.txt":      "2f0650aeb3b2bdafda14a43f781d345f583f3d8b42a673c469574931acc0def6",
	"testdata/a8a341c8/python.txt":    "d0b3bb1870c0faa393e8746203a0d3e280a8ceafee9159e7968290de3595a520",
	"testdata/a8a341c8/stored.tar.gz": "003f871ed41f4cbeee6ae1729f7e945ff989a9ac98d648fa3197632027518dbd",
	"testdata/f7f39a67/java.txt":      "20c92d574fabcdb630c73222bd6d27d5763148ae21ed102bffb829fce1ebae56",
	"testdata/f7f39a67/names.txt":     "9afe42e38e2fcbaffc708f69b9e3cd0fbad060b8cd2c82da680910c2d7ed654c",
	"testdata/f7f39a67/node.txt":      "516621cbce5f9d101e3408b43a0eb235ffd9151c81e47c91aa6ee7aabac3a326",
	"testdata/f7f39a67/python.txt":    "ec974a419e3ce40b17961e76bc9c99031decc5056c3ab7922b1e6e5d60908375",
	"testdata/f7f39a67/stored.tar.gz": "5fb6be8d00523b8930b72cd496d1aef70d9c64e1308fb1c5c6c319d748d019c4",
}

func TestFilesOfReleasesAreUnchanged(t *testing.T) {
	for name, want := range frozen {
		if fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, name)))) != want {
			t.Errorf("%s was changed: restore it, and make the program compatible instead", name)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// must is for errors of the test's own setup.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return string(data)
}

// execute runs a program in a directory, and returns its standard output.
func execute(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}
