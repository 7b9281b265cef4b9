package manual

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// The questions are model-written, and so are their lists of pages. Some may miss, so that the manual can change.
// "go test -v -run Questions" lists those.
func TestMostQuestionsFindARightPageAmongTheFirstThree(t *testing.T) {
	const leastPercent = 80
	x := ownIndex(t)
	for _, file := range []string{"testdata/questions-of-a-newcomer.txt", "testdata/questions.txt"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		asked, answered := 0, 0
		for line := range strings.Lines(string(text)) {
			question, pages, isQuestion := strings.Cut(line, " | ")
			if !isQuestion {
				continue
			}
			asked++
			results := x.rank(x.read(question))
			isRight := func(r result) bool { return slices.Contains(strings.Fields(pages), r.Page.Address) }
			if slices.ContainsFunc(results[:min(3, len(results))], isRight) {
				answered++
			} else {
				t.Logf("not answered: %s", question)
			}
		}
		t.Logf("%s: %d of %d", file, answered, asked)
		if asked == 0 || 100*answered < leastPercent*asked {
			t.Errorf("%s: want %d%% answered: use the reader's words in a heading, or add them to vocabulary.txt", file, leastPercent)
		}
	}
}
