package notify

import (
	"errors"
	"testing"
)

func TestAnErrorSaysThatItHidesTheHost(t *testing.T) {
	for text, want := range map[string]string{
		"dial tcp key.example:9999: refused": "dial tcp ***:9999: refused (the host is hidden, because the URL is confidential)",
		"context deadline exceeded":          "context deadline exceeded",
	} {
		if got := withoutHost(errors.New(text), "key.example").Error(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
