package manual

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// The latest release prints these links in its help, messages and bundles, so their pages and headings must stay.
func TestLinksThatTheLatestReleasePrintsStillWork(t *testing.T) {
	list, err := os.ReadFile("testdata/released-links.txt")
	if err != nil {
		t.Fatal(err)
	}
	topics := []string{}
	for _, s := range explain.Sections {
		topics = append(topics, s.Topic)
	}

	b := browse(t, own())
	for link := range strings.FieldsSeq(string(list)) {
		topic, isTopic := strings.CutPrefix(link, "topic/")
		if !isTopic {
			file, anchor, _ := strings.Cut(link, "#")
			b.arrives(front, "./"+addressOf(file)+"#"+anchor)
		} else if !slices.Contains(topics, topic) {
			t.Errorf("explain.Sections lacks the topic %s", topic)
		}
	}
}
