package loadtest

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/loadtest/oracle"
	"kith/loadtest/result"
)

// A Report is the result of a load. The counts cover the whole run, including the
// warm-up and the end. Rate, latency and the server's usage cover only the measured
// part. Values that were not measured are null.
type Report struct {
	Sent       uint64 `json:"sent"`
	Acked      uint64 `json:"acked"`
	Delivered  uint64 `json:"delivered"` // to all members except the sender
	Lost       uint64 `json:"lost"`
	Duplicated uint64 `json:"duplicated"`
	Reordered  uint64 `json:"reordered"`

	Rate     *float64 `json:"rate"` // acknowledged messages per second
	AckP50Ms *float64 `json:"ack_p50_ms"`
	AckP99Ms *float64 `json:"ack_p99_ms"`
	E2EP50Ms *float64 `json:"e2e_p50_ms"`
	E2EP99Ms *float64 `json:"e2e_p99_ms"`

	CPUPerMessage      *float64 `json:"server_cpu_us_per_message"`
	CPUPerDelivery     *float64 `json:"server_cpu_us_per_delivery"`
	CPUPerLogin        *float64 `json:"server_cpu_us_per_login"` // includes the silent seconds after the login
	RSS                *uint64  `json:"server_rss_bytes"`
	BytesPerConnection *float64 `json:"bytes_per_connection"`
	Fsyncs             *uint64  `json:"fsyncs"`

	Schedule *ScheduleReport `json:"schedule,omitempty"` // only of an open loop

	Moves *Moves `json:"moves,omitempty"` // only in a cluster, where CPU and memory are those of all nodes together

	Files  *FilesReport  `json:"files,omitempty"`  // only of a load with files, which has none of the above
	Nearby *NearbyReport `json:"nearby,omitempty"` // only of a load of people nearby, which has of the above only the memory
	Search *SearchReport `json:"search,omitempty"` // the same for a load of search
	Tribe  *TribeReport  `json:"tribe,omitempty"`  // the same for a load of a tribe

	Assistant *AssistantReport `json:"assistant,omitempty"` // only of a load of answers, which has none of the above
	Push      *PushReport      `json:"push,omitempty"`      // the same for a load of notifications

	Parameters Parameters `json:"parameters"`
	Versions   Versions   `json:"versions"`
	Echo       *Report    `json:"echo,omitempty"` // the same load on a bare echo server, if requested

	// More has the figures that are in no field above. A new load needs only this and Time.
	More result.Figures `json:"-"`
	result.Record

	around           result.Figures // from a Recorder
	kernelPerMessage float64        // part of CPUPerMessage; 0 if unknown
	deliveries       float64        // per second
	unknown          uint64
	faults           []string
}

// Parameters are the settings of the load.
type Parameters struct {
	Load        string  `json:"load"`
	Nodes       int     `json:"nodes,omitempty"`
	Users       int     `json:"users,omitempty"`
	Members     int     `json:"members,omitempty"`
	Online      int     `json:"online,omitempty"`
	Posts       int     `json:"posts,omitempty"`
	Comments    int     `json:"comments_a_minute,omitempty"`
	Senders     int     `json:"senders,omitempty"`
	Connections int     `json:"connections,omitempty"`
	InFlight    int     `json:"inflight,omitempty"`
	SizeBytes   int     `json:"size_bytes,omitempty"`
	Width       int     `json:"width,omitempty"` // of pictures
	Stored      int     `json:"stored,omitempty"`
	Cities      int     `json:"cities,omitempty"`
	Stadium     int     `json:"stadium,omitempty"`
	Finds       int     `json:"finds,omitempty"`
	Moves       int     `json:"moves,omitempty"`
	Messages    int     `json:"messages,omitempty"`
	Chats       int     `json:"chats,omitempty"`
	Searches    int     `json:"searches,omitempty"`
	Pieces      int     `json:"pieces,omitempty"`
	Dialogs     int     `json:"dialogs,omitempty"`
	Rate        int     `json:"rate,omitempty"`
	Churn       int     `json:"churn,omitempty"`
	AwayS       float64 `json:"away_s,omitempty"`
	Bystanders  int     `json:"bystanders,omitempty"`
	Rounds      int     `json:"rounds,omitempty"`
	Reads       float64 `json:"reads,omitempty"`
	Typing      float64 `json:"typing,omitempty"`
	History     float64 `json:"history,omitempty"`
	PaceS       float64 `json:"pace_s,omitempty"`
	InMemory    bool    `json:"in_memory,omitempty"`
	DurationS   float64 `json:"duration_s,omitempty"`
	WarmupS     float64 `json:"warmup_s"`
}

// Versions describes the server and the machine.
type Versions struct {
	Kith   string `json:"kith"`
	Commit string `json:"commit,omitempty"`
	Go     string `json:"go"`
	Kernel string `json:"kernel"`
	Cores  int    `json:"cores"`
}

// parameters returns the settings of a plan.
func (p Plan) parameters() Parameters {
	out := Parameters{
		Load: p.Kind, Users: p.Users, Members: p.Members, Senders: p.Senders, Connections: p.Connections, Online: p.Online, Posts: p.Posts, Comments: p.Comments,
		Messages: p.Messages, Chats: p.Chats, Searches: p.Searches, Pieces: p.Pieces, PaceS: p.Pace.Seconds(), Dialogs: p.Dialogs, Rate: p.Rate,
		Churn: p.Churn, AwayS: p.Away.Seconds(), Bystanders: p.Bystanders, Rounds: p.Rounds, Reads: p.Reads, Typing: p.Typing, History: p.History,
		Stored: p.Stored, Cities: p.Cities, Stadium: p.Stadium, Finds: p.Finds, Moves: p.Moves, InMemory: p.InMemory, WarmupS: p.Warmup.Seconds(),
	}
	if p.Connections == 0 {
		out.InFlight, out.SizeBytes, out.DurationS = p.InFlight, p.Size, p.Duration.Seconds()
	}
	if p.Kind == "sockets" {
		out.DurationS = p.Duration.Seconds()
	}
	if p.Pictures {
		out.SizeBytes, out.Width = 0, p.Width
	}
	return out
}

// String returns the first line of a load's output.
func (p Plan) String() string {
	q := p.parameters()
	var parts []string
	add := func(name string, v int) {
		if v != 0 {
			parts = append(parts, fmt.Sprintf("%s=%d", name, v))
		}
	}
	add("users", q.Users)
	add("members", q.Members)
	add("online", q.Online)
	add("posts", q.Posts)
	add("comments", q.Comments)
	add("senders", q.Senders)
	add("connections", q.Connections)
	add("inflight", q.InFlight)
	add("size", q.SizeBytes)
	add("width", q.Width)
	add("stored", q.Stored)
	add("cities", q.Cities)
	add("stadium", q.Stadium)
	add("finds", q.Finds)
	add("moves", q.Moves)
	add("pieces", q.Pieces)
	add("dialogs", q.Dialogs)
	add("rate", q.Rate)
	add("churn", q.Churn)
	add("bystanders", q.Bystanders)
	add("rounds", q.Rounds)
	if q.Reads+q.Typing+q.History != 0 {
		parts = append(parts, fmt.Sprintf("reads=%v typing=%v history=%v", q.Reads, q.Typing, q.History))
	}
	if p.Away != 0 {
		parts = append(parts, fmt.Sprint("away=", p.Away))
	}
	if q.InMemory {
		parts = append(parts, "in-memory")
	}
	if q.DurationS != 0 {
		parts = append(parts, fmt.Sprint("duration=", p.Duration))
	}
	if p.Pace != 0 {
		parts = append(parts, fmt.Sprint("pace=", p.Pace))
	} else {
		parts = append(parts, fmt.Sprint("warmup=", p.Warmup))
	}
	return fmt.Sprintf("%s [%s]", p.Kind, strings.Join(parts, " "))
}

// versions collects the versions of the server and the machine.
func versions(ctx context.Context, s *Server) (v Versions, err error) {
	said, err := s.version(ctx)
	if err != nil {
		return v, err
	}
	v = Versions{Kith: said.Version, Commit: said.Commit, Go: said.Go, Cores: runtime.NumCPU()}
	if said.Modified {
		v.Commit += "+changes"
	}
	if v.Go == "" {
		v.Go = runtime.Version()
	}
	if release, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil { // Only Linux has this file.
		v.Kernel = strings.TrimSpace(string(release))
	}
	return v, nil
}

// newReport calculates the results between two marks.
func newReport(p Plan, before, after mark) *Report {
	r := &Report{Parameters: p.parameters()}
	if rss := after.usage.RSS; rss > 0 {
		r.RSS = &rss
	}
	seconds := after.at.Sub(before.at).Seconds()
	messages := float64(after.counts.Acked - before.counts.Acked)
	deliveries := float64(after.counts.Delivered - before.counts.Delivered)
	if p.Connections > 0 || seconds == 0 {
		return r
	}
	rate := messages / seconds
	r.Rate, r.deliveries = &rate, deliveries/seconds
	r.AckP50Ms, r.AckP99Ms = quantiles(after.times.Acked)
	r.E2EP50Ms, r.E2EP99Ms = quantiles(after.times.Delivered)
	r.Time("ack_", "acknowledged after", after.times.Acked)
	r.Time("", "delivered after", after.times.Delivered)
	if before.usage.RSS == 0 || after.usage.CPU == 0 || messages == 0 || deliveries == 0 {
		return r
	}
	used := after.usage.CPU - before.usage.CPU
	perMessage, perDelivery := micros(used)/messages, micros(used)/deliveries
	r.CPUPerMessage, r.CPUPerDelivery = &perMessage, &perDelivery
	r.kernelPerMessage = micros(after.usage.System-before.usage.System) / messages
	if after.usage.Fsyncs > 0 {
		fsyncs := after.usage.Fsyncs - before.usage.Fsyncs
		r.Fsyncs = &fsyncs
	}
	return r
}

func micros(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e3 }

// quantiles returns the median and the 99th percentile in milliseconds.
func quantiles(h *hdrhistogram.Histogram) (p50, p99 *float64) {
	if h.TotalCount() == 0 {
		return nil, nil
	}
	at := func(q float64) *float64 {
		ms := float64(h.ValueAtQuantile(q)) / 1e3
		return &ms
	}
	return at(50), at(99)
}

// count adds the counts of a conversation.
func (r *Report) count(c oracle.Counts) {
	r.Sent += c.Sent
	r.Acked += c.Acked
	r.Delivered += c.Delivered
	r.Lost += c.Lost
	r.Duplicated += c.Duplicated
	r.Reordered += c.Reordered
	r.unknown += c.Unknown
}

// moved adds what is known of a cluster. The fsyncs of its log are not. A node that has ended connections may have begun
// to count its usage anew.
func (r *Report) moved(nodes int, m Moves) {
	if r.Parameters.Nodes, r.Moves, r.Fsyncs = nodes, &m, nil; m.Ended > 0 {
		r.CPUPerMessage, r.CPUPerDelivery = nil, nil
	}
}

func (r *Report) counts() oracle.Counts {
	return oracle.Counts{Sent: r.Sent, Lost: r.Lost, Duplicated: r.Duplicated, Reordered: r.Reordered}
}

// Ratio returns the 99th percentile of the latency divided by that of the echo server,
// or 0 if it was not measured.
func (r *Report) Ratio() float64 {
	if r.Echo == nil || r.E2EP99Ms == nil || r.Echo.E2EP99Ms == nil || *r.Echo.E2EP99Ms == 0 {
		return 0
	}
	return *r.E2EP99Ms / *r.Echo.E2EP99Ms
}
