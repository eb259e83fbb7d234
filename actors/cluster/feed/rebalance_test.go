package feed

import (
	"testing"
	"time"
)

func TestTargetFill(t *testing.T) {
	const old = time.Hour
	for name, test := range map[string]struct {
		gateways []gatewayLoad
		want     float64
	}{
		"no gateway":                      {nil, 0},
		"a new one takes its share":       {[]gatewayLoad{{90, 100, old}, {90, 100, old}, {0, 100, 0}}, 0.6},
		"a small one takes less":          {[]gatewayLoad{{900, 1000, old}, {0, 200, 0}}, 0.75},
		"half full ones keep theirs":      {[]gatewayLoad{{60, 100, old}, {0, 100, 0}}, 0.5},
		"the new one has nearly its part": {[]gatewayLoad{{84, 100, old}, {76, 100, 0}}, 0},
		"no client has reached it":        {[]gatewayLoad{{90, 100, old}, {0, 100, rebalanceWindow}}, 0},
	} {
		if got := targetFill(test.gateways); got != test.want {
			t.Errorf("%s: targetFill = %v, want %v", name, got, test.want)
		}
	}
}
