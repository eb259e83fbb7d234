package compare

import (
	"context"
	"fmt"
	"time"

	"kith/loadtest"
	"kith/loadtest/exit"
	"kith/loadtest/oracle"
	"kith/loadtest/result"
)

// Sizes are the parameters of all loads.
type Sizes struct {
	Rounds      int           `default:"3" help:"How often each server gets each load with messages."`
	Duration    time.Duration `default:"3s" help:"Duration of each measurement."`
	Warmup      time.Duration `default:"1s" help:"Duration of the load before it."`
	Size        int           `default:"128" help:"Length of a message's text in bytes."`
	Users       int           `default:"400" help:"Number of people in pairs."`
	Members     int           `default:"1000" help:"Number of people in the group."`
	Senders     int           `default:"10" help:"Number of those who write."`
	IdleRounds  int           `default:"1" help:"How often each server gets the idle load, which takes long."`
	Connections int           `default:"6000" help:"Number of idle connections. Memory and logins are measured after the first third."`
	Pause       time.Duration `default:"8s" help:"Pause before the memory is read, after the first third and after all."`
}

// A Load is one of the things that are compared.
type Load struct {
	Key    string `json:"key"`
	Title  string `json:"title"`
	Plan   string `json:"plan"` // all of its parameters
	Rounds int    `json:"rounds"`

	plan    loadtest.Plan
	run     func(context.Context, *loadtest.Server, loadtest.Plan) (*loadtest.Report, error)
	columns []column
}

// A column is a figure that tables show.
type column struct {
	figure, title string
	better        result.Direction
	headline      string // its title in the summary and in the plot; empty if it is in neither
}

// Loads returns all loads.
func (s Sizes) Loads() ([]Load, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	talking := loadtest.Plan{Size: s.Size, Duration: s.Duration, Warmup: s.Warmup, InFlight: 1}
	group, idle := talking, loadtest.Plan{Kind: "idle", Connections: s.Connections, Warmup: s.Pause, Size: s.Size}
	group.Kind, group.Members, group.Senders = "group", s.Members, s.Senders
	members := result.Number(float64(s.Members))
	return []Load{s.direct(talking, 1), s.direct(talking, 8), {
		Key: "group", Title: fmt.Sprintf("A group of %s, of whom %d write", members, s.Senders), Plan: group.String(), Rounds: s.Rounds,
		plan: group, run: loadtest.Group, columns: []column{
			{"cpu_per_delivery", "CPU per delivery", result.Lower, "CPU per delivery, group of " + members},
			{"delivery_rate", "deliveries", result.Higher, ""}, {"p50", "p50", result.Lower, ""}, {"p99", "p99", result.Lower, ""},
			{"ack_p99", "acknowledged, p99", result.Lower, ""},
		},
	}, {
		Key: "idle", Title: result.Number(float64(s.Connections)) + " people who sign in and are silent", Plan: idle.String(), Rounds: s.IdleRounds,
		plan: idle, run: loadtest.Idle, columns: []column{
			{"cpu_per_login", "CPU per login", result.Lower, "CPU per login"},
			{"memory_per_connection", "memory per connection", result.Lower, "Memory per connection"}, {"memory", "all memory", result.Lower, ""},
		},
	}}, nil
}

// check finds what would otherwise fail on each server in turn.
func (s Sizes) check() error {
	switch {
	case s.Rounds < 1 || s.IdleRounds < 1 || s.Duration <= 0 || s.Warmup < 0 || s.Pause < 0:
		return exit.Errorf(exit.Usage, "the rounds and --duration must be positive, and --warmup and --pause not negative")
	case s.Size < oracle.MinTextBytes || s.Size > loadtest.MaxSize:
		return exit.Errorf(exit.Usage, "--size must be from %d to %d", oracle.MinTextBytes, loadtest.MaxSize)
	case s.Users < 2 || s.Users%2 != 0:
		return exit.Errorf(exit.Usage, "--users must be even and at least 2")
	case s.Members < 3 || s.Connections < 3 || s.Senders < 1 || s.Senders > s.Members:
		return exit.Errorf(exit.Usage, "--members and --connections must be at least 3, and --senders from 1 to all members")
	}
	return loadtest.CheckConnectionLimit(max(s.Users, s.Members, s.Connections))
}

func (s Sizes) direct(p loadtest.Plan, inFlight int) Load {
	p.Kind, p.Users, p.InFlight = "direct", s.Users, inFlight
	flight := fmt.Sprint(inFlight, " in flight")
	rate := column{"rate", "messages", result.Higher, ""}
	if inFlight > 1 {
		rate.headline = "Messages, " + flight
	}
	return Load{
		Key: fmt.Sprint("direct-", inFlight), Title: fmt.Sprintf("%s people in pairs, %s", result.Number(float64(s.Users)), flight),
		Plan: p.String(), Rounds: s.Rounds, plan: p, run: loadtest.Direct, columns: []column{
			{"cpu_per_message", "CPU per message", result.Lower, "CPU per message, " + flight}, rate,
			{"p50", "p50", result.Lower, ""}, {"p99", "p99", result.Lower, ""}, {"ack_p99", "acknowledged, p99", result.Lower, ""},
		},
	}
}

func (l Load) people() int { return max(l.plan.Users, l.plan.Members, l.plan.Connections) }
