package tenancy

import (
	"testing"
	"time"

	"kith.example/actors/policy"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func withQuota(key policy.Int, limit int) *policy.Policy {
	p := new(policy.Policy)
	key.Set(p, limit)
	return p
}

func TestMeter_LimitsMessagesPerDay(t *testing.T) {
	var m Meter
	p := withQuota(MessagesPerDay, 10)
	tomorrow := noon.Add(12 * time.Hour)
	m.Add(Counts{Messages: 4}, noon)
	m.Sync(noon, 5, 0)
	if !m.AllowsMessage(p, noon) {
		t.Error("the 10th message was rejected")
	}
	m.Sync(noon, 6, 0)
	if m.AllowsMessage(p, noon) {
		t.Error("the 11th message was allowed")
	}
	if !m.AllowsMessage(p, tomorrow) {
		t.Error("the quota was not reset at midnight")
	}
	m.Add(Counts{Messages: 10}, tomorrow)
	m.Sync(noon, 6, 0)
	if m.AllowsMessage(p, tomorrow) {
		t.Error("yesterday's total reset today's quota")
	}
}

func TestMeter_LimitsRequestRate(t *testing.T) {
	var m Meter
	for i, c := range []struct {
		limit       int
		exempt      bool
		after, want time.Duration
	}{
		{limit: 2}, {limit: 2}, {limit: 2, want: 30 * time.Second}, {limit: 2, exempt: true},
		{limit: 2, after: 30 * time.Second}, {limit: 2, after: 40 * time.Second, want: 20 * time.Second},
		{limit: 3, after: 40 * time.Second},
	} {
		if got := m.TakeRequest(withQuota(RequestsPerMinute, c.limit), c.exempt, noon.Add(c.after)); got != c.want {
			t.Errorf("request %d waits %v, want %v", i, got, c.want)
		}
	}
	if got, _ := m.Drain(); got != (Counts{Requests: 5, Rejected: 2}) {
		t.Errorf("counts = %+v, want 5 requests and 2 rejections", got)
	}
	for minutes, want := range []int64{5, 5, 0} {
		if got := m.RequestRate(noon.Add(time.Duration(minutes) * time.Minute)); got != want {
			t.Errorf("rate after %d minutes = %d, want %d", minutes, got, want)
		}
	}
}
