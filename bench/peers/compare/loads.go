package compare

import (
	"context"
	"fmt"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
)

// Sizes holds the flags that configure the workloads.
type Sizes struct {
	Rounds      int           `default:"3" help:"Rounds per server for each messaging workload."`
	Duration    time.Duration `default:"3s" help:"Duration of each measurement."`
	Warmup      time.Duration `default:"1s" help:"Warm-up time before each measurement."`
	Size        int           `default:"128" help:"Message text size in bytes."`
	Users       int           `default:"400" help:"Number of users in the direct workloads."`
	Rate        int           `default:"200" help:"Messages per second in the steady workload."`
	Members     int           `default:"1000" help:"Number of group members."`
	Senders     int           `default:"10" help:"Number of group members who send."`
	IdleRounds  int           `default:"1" help:"Rounds per server for the slower idle workload."`
	Connections int           `default:"6000" help:"Number of idle connections. The first third is a warm-up and is not measured."`
	Pause       time.Duration `default:"8s" help:"Time to let the server settle before each memory reading."`

	MixUsers    int           `default:"5000" help:"Number of users in the mix."`
	MixRate     int           `default:"2500" help:"Messages per second in the mix."`
	MixDuration time.Duration `default:"20s" help:"Duration of each measurement of the mix. It should span several garbage collections."`
	MixWarmup   time.Duration `default:"10s" help:"Warm-up time before each measurement of the mix."`
}

// A Load is one workload of the comparison.
type Load struct {
	Key    string `json:"key"`
	Title  string `json:"title"`
	Plan   string `json:"plan"` // formatted parameters
	Rounds int    `json:"rounds"`

	plan    loadtest.Plan
	run     func(context.Context, *loadtest.Server, loadtest.Plan) (*loadtest.Report, error)
	columns []column
}

// A column describes one metric in the result tables.
type column struct {
	figure, title string
	better        result.Direction
	headline      string // title in the summary and chart; empty to omit it there
}

// Loads validates s and returns the workloads that it configures.
func (s Sizes) Loads() ([]Load, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	talking := loadtest.Plan{Size: s.Size, Duration: s.Duration, Warmup: s.Warmup, InFlight: 1}
	group := talking
	idle := loadtest.Plan{Kind: "idle", Connections: s.Connections, Warmup: s.Pause, Size: s.Size}
	group.Kind = "group"
	group.Members = s.Members
	group.Senders = s.Senders
	members := result.Number(float64(s.Members))
	return []Load{s.mix(), s.steady(talking), s.direct(talking, 1), s.direct(talking, 8), {
		Key: "group", Title: fmt.Sprintf("Group of %s with %d senders", members, s.Senders), Plan: group.String(), Rounds: s.Rounds,
		plan: group, run: loadtest.Group, columns: []column{
			{"cpu_per_delivery", "CPU per delivery", result.Lower, "CPU per delivery, group of " + members},
			{"delivery_rate", "deliveries", result.Higher, ""}, {"p50", "p50", result.Lower, ""}, {"p99", "p99", result.Lower, ""},
			{"ack_p99", "ack p99", result.Lower, ""},
		},
	}, {
		Key: "idle", Title: result.Number(float64(s.Connections)) + " idle connections", Plan: idle.String(), Rounds: s.IdleRounds,
		plan: idle, run: loadtest.Idle, columns: []column{
			{"cpu_per_login", "CPU per login", result.Lower, "CPU per login"},
			{"memory_per_connection", "memory per connection", result.Lower, "Memory per connection"}, {"memory", "total memory", result.Lower, ""},
		},
	}}, nil
}

// check rejects invalid flags before any server starts.
func (s Sizes) check() error {
	switch {
	case s.Rounds < 1 || s.IdleRounds < 1 || s.Duration <= 0 || s.Warmup < 0 || s.Pause < 0:
		return exit.Errorf(exit.Usage, "--rounds, --idle-rounds and --duration must be positive; --warmup and --pause must not be negative")
	case s.Size < oracle.MinTextBytes || s.Size > loadtest.MaxSize:
		return exit.Errorf(exit.Usage, "--size must be between %d and %d", oracle.MinTextBytes, loadtest.MaxSize)
	case s.Users < 2 || s.Users%2 != 0:
		return exit.Errorf(exit.Usage, "--users must be even and at least 2")
	case s.Rate < 1 || s.Rate > loadtest.MaxRate:
		return exit.Errorf(exit.Usage, "--rate must be between 1 and %d", loadtest.MaxRate)
	case s.MixUsers < minMixUsers || s.MixUsers%2 != 0:
		return exit.Errorf(exit.Usage, "--mix-users must be even and at least %d", minMixUsers)
	case s.MixRate < 1 || s.MixRate > loadtest.MaxRate:
		return exit.Errorf(exit.Usage, "--mix-rate must be between 1 and %d", loadtest.MaxRate)
	case s.MixDuration <= 0 || s.MixWarmup < 0:
		return exit.Errorf(exit.Usage, "--mix-duration must be positive, and --mix-warmup must not be negative")
	case s.Members < 3 || s.Connections < 3 || s.Senders < 1 || s.Senders > s.Members:
		return exit.Errorf(exit.Usage, "--members and --connections must be at least 3, and --senders must be between 1 and --members")
	}
	return loadtest.CheckConnectionLimit(max(s.MixUsers, s.Users, s.Members, s.Connections))
}

// steady returns the direct workload as an open loop. At an ordinary rate, messages share no system calls.
func (s Sizes) steady(p loadtest.Plan) Load {
	p.Rate = s.Rate
	l := s.direct(p, 1)
	rate := result.Number(float64(s.Rate)) + " per second"
	l.Key = "steady"
	l.Title = fmt.Sprintf("%s users in pairs, %s", result.Number(float64(s.Users)), rate)
	l.columns[0].headline = "CPU per message, " + rate
	return l
}

func (s Sizes) direct(p loadtest.Plan, inFlight int) Load {
	p.Kind = "direct"
	p.Users = s.Users
	p.InFlight = inFlight
	flight := fmt.Sprint(inFlight, " in flight")
	rate := column{"rate", "messages", result.Higher, ""}
	if inFlight > 1 {
		rate.headline = "Messages, " + flight
	}
	return Load{
		Key: fmt.Sprint("direct-", inFlight), Title: fmt.Sprintf("%s users in pairs, %s", result.Number(float64(s.Users)), flight),
		Plan: p.String(), Rounds: s.Rounds, plan: p, run: loadtest.Direct, columns: []column{
			{"cpu_per_message", "CPU per message", result.Lower, "CPU per message, " + flight}, rate,
			{"p50", "p50", result.Lower, ""}, {"p99", "p99", result.Lower, ""}, {"ack_p99", "ack p99", result.Lower, ""},
		},
	}
}

func (l Load) people() int { return max(l.plan.Users, l.plan.Members, l.plan.Connections) }
