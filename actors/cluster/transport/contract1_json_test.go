package transport

import (
	"math"
	"testing"
)

func TestJSONHeartbeat_SkipsWhatJSONCannotRepresent(t *testing.T) {
	type heartbeat struct{ Load float64 }
	if m := JSONHeartbeat(1, heartbeat{math.NaN()}); m != nil {
		t.Errorf("JSONHeartbeat = %v, want nil", m)
	}
	var got heartbeat
	if err := ReadJSONHeartbeat(JSONHeartbeat(1, heartbeat{2}), &got); err != nil || got.Load != 2 {
		t.Errorf("the heartbeat arrives as %v, %v, want a load of 2", got, err)
	}
}
