package loadtest

import (
	"strings"
	"testing"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/machine"
)

func TestBottleneck_NamesSaturatedResource(t *testing.T) {
	quiet := machine.CPUShares{Cores: 4, Server: 0.5, Load: 0.3}
	for _, c := range []struct {
		used utilization
		want string
	}{
		{
			utilization{cpu: machine.CPUShares{Cores: 4, Server: 3.2, Load: 0.6}},
			"the server's CPU (of 4 cores, the server used 3.20, the load generator 0.60 and other programs 0.00)",
		},
		{utilization{cpu: machine.CPUShares{Cores: 2, Server: 0.7, Load: 1.2}}, "the load generator's CPU (of 2 cores"},
		{utilization{cpu: machine.CPUShares{Cores: 2, Server: 0.5, Load: 0.2, Others: 1.3}}, "CPU taken by other programs (of 2 cores"},
		{utilization{cpu: machine.CPUShares{Cores: 8, Server: 1.02, Load: 0.3}}, "possibly one goroutine: the server used 1.02 of 8 cores"},
		{utilization{cpu: machine.CPUShares{Cores: 8, Server: 1.02}, fsync: 0.97}, "disk fsyncs (97% of the time)"},
		{utilization{cpu: quiet, eventLoop: 0.98}, "the load generator's event loop (98% of a core)"},
		{utilization{cpu: quiet, memory: 0.95, descriptors: 1}, "server memory (95% of the limit); server file descriptors (100% of the limit)"},
		{
			utilization{cpu: quiet, fsync: 0.89},
			"no measured resource was saturated: this machine's CPU (20% of all cores), disk fsyncs (89% of the time)",
		},
		{
			utilization{cpu: machine.CPUShares{Cores: 4, Load: 0.4}},
			"no measured resource was saturated: this machine's CPU (10% of all cores); the CPU of the server's machine was not measured",
		},
		{utilization{}, ""},
	} {
		if got := c.used.bottleneck(); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v:\n got %q\nwant %q", c.used, got, c.want)
		}
	}
}

func TestEvaluate_ReportsBottleneckOnlyAfterMiss(t *testing.T) {
	for want, outcome := range map[bool]error{true: exit.Errorf(exit.Missed, "slow"), false: nil} {
		r, _ := Evaluate(t.Context(), &Report{utilization: utilization{fsync: 1}}, outcome, nil)
		var text strings.Builder
		if err := r.WriteTable(&text, false); err != nil || strings.Contains(text.String(), "Bottleneck: disk fsyncs") != want {
			t.Errorf("after %v, the report is\n%s%v", outcome, &text, err)
		}
	}
}
