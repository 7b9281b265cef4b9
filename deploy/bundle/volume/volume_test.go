package volume

import (
	"archive/tar"
	"bytes"
	"strings"
	"testing"
	"testing/fstest"
)

func sample() []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	w.AddFS(fstest.MapFS{"tokens": {Data: []byte("app secret\n")}})
	w.Close()
	return Image(archive.Bytes())
}

func TestReadAcceptsOnlyWholeVolumes(t *testing.T) {
	image := sample()
	v, err := Read(bytes.NewReader(append(sample(), make([]byte, 2*MaxSize)...)))
	if err != nil || string(v.Files["tokens"]) != "app secret\n" {
		t.Errorf("on a larger disk: got %q, %v", v.Files, err)
	}
	for want, data := range map[string][]byte{
		"not the appliance.iso": make([]byte, len(image)),
		"incomplete":            image[:fileSector*sector+1024],
		"damaged":               bytes.Replace(image, []byte("tokens"), []byte("tokenz"), 1),
	} {
		if _, err := Read(bytes.NewReader(data)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(sample())
	f.Fuzz(func(t *testing.T, image []byte) {
		v, _ := Read(bytes.NewReader(image))
		left := len(image)
		for _, data := range v.Files {
			left -= len(data)
		}
		if left < 0 {
			t.Error("the files are larger than the image")
		}
	})
}

func TestParseSyslog(t *testing.T) {
	for text, want := range map[string]Syslog{
		"udp://logs": {"udp", "logs", 514}, "tcp://[::1]:601": {"tcp", "::1", 601},
		"logs:514": {}, "tls://logs": {}, "tcp://logs:0": {}, "tcp://logs:65536": {}, "tcp://logs/a": {}, `tcp://a"b`: {}, "tcp://": {}, "tcp://fd00::1:2": {},
	} {
		if got, err := ParseSyslog(text); got != want || (err != nil) != (want == Syslog{}) {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}

func FuzzServices(f *testing.F) {
	f.Add([]byte(`{"format":1,"time_servers":["a"],"syslog_server":"tcp://b"}`))
	f.Add([]byte(`{"format":1,"time_servers":["fe80::1%a\nb"]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		servers, syslog, err := ParseServices(data)
		if all := strings.Join(servers, "") + syslog.Host + syslog.Protocol; err == nil && strings.ContainsAny(all, "\"`\\ \n") {
			t.Errorf("%q needs quoting", all)
		}
	})
}
