package diagnosis

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestACollectorAFallbackAndAClockAreShownButNotNotified(t *testing.T) {
	s := &Server{Ready: true, ExportFailure: "HTTP status 401", Members: make([]replica.MemberState, 1)}
	s.State.ID, s.State.Facts = "a", &facts.Facts{ClockUnsynchronized: true}
	s.Members[0].ID, s.Members[0].Facts = "b", &facts.Facts{FailedBuild: "2"}

	shown := s.Findings().Health()
	notified := s.Findings().Where(func(f *finding.Finding) bool { return f.Kind.Notifies }).Health()
	var names []string
	for _, w := range shown.Warnings {
		names = append(names, w.Name)
	}
	if want := []string{"collector", "clock/a", "update/b"}; !slices.Equal(names, want) {
		t.Errorf("got the warnings %q, want %q", names, want)
	}
	if len(notified.Warnings) > 0 || shown.State != notified.State {
		t.Errorf("the state is %s, and receivers get %+v", shown.State, notified)
	}
}
