package wire

import (
	"strings"
	"testing"
)

func TestEveryFieldIsEncoded(t *testing.T) {
	for _, f := range fields {
		var b body
		isSet := false
		for _, size := range []int{8, 16, 25} {
			value := strings.Repeat("\x00", size-1) + "\x01"
			isSet = isSet || f.decode([]byte(value), b.value(f.tag))
		}
		frame := Reply{Op: OpDeclare, Text: b.key, Token: b.token, Ext: &b.Fields}.Append(nil)
		if len(frame) <= extendedHeader+bodyHeader+1 || frame[extendedHeader+bodyHeader] != f.tag {
			t.Errorf("%s is missing from %q", f.name, frame)
		}
	}
}

func TestFindSimilarNeedsAKey(t *testing.T) {
	x := &Fields{Declaration: Declaration{File: "crontab", FindSimilar: true}, Options: Options{Version: 1}}
	if err := (Request{Op: OpDeclare, Ext: x}).Check(); err == nil {
		t.Error("the request is valid")
	}
}
