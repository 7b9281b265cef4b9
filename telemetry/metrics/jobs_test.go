package metrics

import (
	"strconv"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestJobsAddNoSeries(t *testing.T) {
	m := New(Config{})
	before := series(t, m)
	var st Jobs
	for i := range lock.MaxJobs {
		st.Records = append(st.Records, &lock.Job{Key: strconv.Itoa(i), Overdue: time.Hour})
	}
	m.Watch(Sources{Jobs: func() Jobs { return st }})
	if overdue, after := value(t, m, "ticketing_jobs", "overdue"), series(t, m); overdue != lock.MaxJobs || after != before {
		t.Errorf("%v jobs are overdue; %d series became %d", overdue, before, after)
	}
}
