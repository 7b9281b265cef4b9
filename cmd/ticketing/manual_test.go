package main

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/admin/manual"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/web"
)

// Only this package has the whole manual, with the details of the commands.
var wholeManual = sync.OnceValue(func() http.Handler { return manual.Handler(newProgram().Reference, web.Files()) })

// servedPage returns the HTML at an address of the manual.
func servedPage(address string) string {
	answer := httptest.NewRecorder()
	wholeManual().ServeHTTP(answer, httptest.NewRequest("GET", "/manual/"+address, nil))
	return answer.Body.String()
}

var resultLink = regexp.MustCompile(`<li><a href="\./([^"]*)">\s*<small>`)

// firstResults returns the addresses of the three best sections for a question.
func firstResults(question string) (addresses []string) {
	for _, match := range resultLink.FindAllStringSubmatch(servedPage("search?q="+url.QueryEscape(question)), 3) {
		addresses = append(addresses, match[1])
	}
	return addresses
}

func TestRoutineWorkLeadsToTheStepsForABundle(t *testing.T) {
	t.Parallel()
	for question, want := range map[string]string{
		"replace a dead node": "operate-a-cluster#replace-a-node",
		"download backup":     "operate-a-cluster#download-a-backup",
	} {
		if got := firstResults(question); len(got) == 0 || got[0] != want {
			t.Errorf("%s: got %v, want first %s", question, got, want)
		}
	}
}

func TestTheManualHasTheDetailsOfTheHelp(t *testing.T) {
	t.Parallel()
	for words, want := range map[string]string{
		"OTEL_SDK_DISABLED":     "COMMANDS#serve-traces",
		"non_increasing_tokens": "COMMANDS#bench",
		"exit codes of apply":   "COMMANDS#apply-exit-codes",
	} {
		got := firstResults(words)
		if !slices.Contains(got, want) {
			t.Errorf("the search for %s finds %v, want %s", words, got, want)
		}
	}
}

// Links are written and checked against the file, so its anchors must mean the same in the console.
func TestTheDetailsTakeNoAnchorOfTheCommandsPage(t *testing.T) {
	t.Parallel()
	heading := regexp.MustCompile(`(?m)^#+ .*`)
	inFile := heading.FindAllString(clitest.Document(t, "docs/reference/COMMANDS.md"), -1)
	served := heading.FindAllString(fullReference(), -1)
	anchors := map[string]bool{}
	for _, h := range served {
		anchor := strings.ToLower(strings.ReplaceAll(strings.TrimLeft(h, "# "), ":", ""))
		if anchors[anchor] {
			t.Errorf("two headings have the anchor of %q", h)
		}
		anchors[anchor] = true
	}
	for _, h := range inFile {
		if !slices.Contains(served, h) {
			t.Errorf("the console lacks the heading %q", h)
		}
	}
}

// The questions are model-written, and so are their lists of pages. Some may miss, so that the manual can change.
// "go test -v -run Questions" lists those.
func TestMostQuestionsFindARightPageAmongTheFirstThree(t *testing.T) {
	t.Parallel()
	const leastPercent = 80
	for _, file := range []string{"questions-from-practice.txt", "questions-of-a-newcomer.txt", "questions-on-details.txt", "questions.txt"} {
		asked, answered := 0, 0
		for line := range strings.Lines(clitest.Document(t, "admin/manual/testdata/"+file)) {
			question, pages, isQuestion := strings.Cut(line, " | ")
			if !isQuestion {
				continue
			}
			isRight := func(address string) bool {
				page, _, _ := strings.Cut(address, "#")
				return slices.Contains(strings.Fields(pages), page)
			}
			asked++
			if slices.ContainsFunc(firstResults(question), isRight) {
				answered++
			} else {
				t.Logf("not answered: %s", question)
			}
		}

		t.Logf("%s: %d of %d", file, answered, asked)
		isEnough := asked > 0 && 100*answered >= leastPercent*asked
		if !isEnough {
			t.Errorf("%s: want %d%% answered: use the reader's words in a heading, or add them to vocabulary.txt", file, leastPercent)
		}
	}
}
