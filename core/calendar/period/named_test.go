package period

import (
	"testing"
	"time"
)

var someDay = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func TestAChosenZoneGoesBeforeCronTZ(t *testing.T) {
	t.Setenv("CRON_TZ", "Asia/Tokyo")
	for chosen, want := range map[*time.Location]string{nil: "Asia/Tokyo", load(t, "Europe/Berlin"): "Europe/Berlin"} {
		if got, err := OfSchedule(chosen, someDay); err != nil || got.String() != want {
			t.Errorf("chosen %v: got %v, %v, want %s", chosen, got, err, want)
		}
	}
}

func TestAnUnknownCronTZIsAnError(t *testing.T) {
	for _, name := range []string{"Asia/Tokio", "Local", "../zoneinfo/UTC", "UTC+3"} {
		t.Setenv("CRON_TZ", name)
		if got, err := OfSchedule(nil, someDay); err == nil {
			t.Errorf("CRON_TZ=%s: got %v", name, got)
		}
	}
}

func TestANameCountsOnlyWithTheRightOffsets(t *testing.T) {
	const tokyo = 9 * 3600
	for _, c := range []struct {
		name     string
		offset   int
		fallback string
		want     string
	}{
		{"Asia/Tokyo", tokyo, "Asia/Seoul", "Asia/Tokyo"},
		{"/copied/localtime", tokyo, "Asia/Tokyo", "Asia/Tokyo"},
		{"/missing/localtime", 0, "", "UTC"},
		{"/copied/localtime", tokyo, "", ""},
		{"Etc/UTC", tokyo, "Etc/UTC", ""}, // the host's zone, mounted into a container
		{"CET", 3600, "", ""},             // the real one has daylight saving time
	} {
		got, err := withName(time.FixedZone(c.name, c.offset), someDay, c.fallback)
		if (err != nil) != (c.want == "") || err == nil && got.String() != c.want {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}
