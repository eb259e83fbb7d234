package loadtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
	"kith.example/loadtest/slo"
)

// A Plan configures a load test. Each workload uses a subset of the fields.
type Plan struct {
	Kind            string        // workload name
	Users           int           // number of simulated users
	Members         int           // group or tribe size; bots: bots in one group
	Online          int           // tribe: online members
	Posts           int           // tribe: posts, messages and comments to measure (each)
	Comments        int           // tribe: comments per minute in the busy thread
	Senders         int           // members who send
	Connections     int           // idle connections, or long polls
	InFlight        int           // in-flight messages per sender
	Size            int           // message or document size in bytes
	Encrypted       bool          // direct: send random ciphertext, and acknowledge its delivery
	Images          bool          // files: send images instead of documents
	Width           int           // files: image width in pixels
	Stored          int           // files: number of files to preload
	Cities          int           // nearby: number of cities
	Stadium         int           // nearby: users crowded into one cell
	Finds           int           // nearby: queries per location type
	Moves           int           // nearby: users who move
	Messages        int           // search, import: messages in total; bots: updates per measurement
	Chats           int           // search, bots: conversations that hold the messages
	Logs            []string      // search: IRC logs that supply the text
	Searches        int           // search: queries per query type
	Calls           int           // calls: concurrent voice calls
	Pieces          int           // assistant: chunks per long response
	Pace            time.Duration // interval between chunks, or between Background bursts
	Dialogs         int           // push, connect: conversations per user
	Rate            int           // messages (push: recipients) per second; 0 means closed loop
	Hasty           bool          // wait only briefly for an open loop's backlog to drain
	Churn           int           // disconnects per second
	Away            time.Duration // how long a disconnected user stays offline
	Session         time.Duration // phones: how long a user stays connected, on average
	Bystanders      int           // storm: users who stay connected
	Rounds          int           // connect: login rounds
	Reads           float64       // day: read receipts per message
	Typing          float64       // day: typing indicators per message
	History         float64       // day: history requests per message
	Edits           float64       // day: edits per message
	ChatSizes       ChatSizes     // day: nil means the default sizes, up to Members
	Groups          int           // day: groups of each size per user; 0 means 1
	BackendMessages float64       // day: the share of the messages that the backend sends
	BackendChats    float64       // day: groups that the backend creates, per message
	Overload        bool          // day: count requests that fail as overloaded, instead of failing; needs an InFlight of 1
	Dir             string        // parent of the store's directory; empty means os.TempDir
	InMemory        bool          // keep the store in memory
	CacheBytes      int64         // store cache size
	Duration        time.Duration
	Warmup          time.Duration
	Codec           simclient.Codec
	Objective       slo.Objective // SLO that the run must meet
	Profile         string        // optional output file for a server CPU profile (idle: heap profile)
	Progress        *Progress     // nil for no progress
	Barrier         *Barrier      // nil unless another load generator runs the same plan

	timeout   time.Duration // minimum failover timeout; 0 means defaultTimeout
	firstUser int           // index of this worker's first user
	readAll   bool          // verify the full history
	maxLate   time.Duration // overrides the schedule lag limit in tests
	onMeasure func()        // optional test hook, called when the measurement starts
}

// Parameters is the JSON form of a Plan's settings.
type Parameters struct {
	Load            string  `json:"load"`
	Nodes           int     `json:"nodes,omitempty"`
	Sets            int     `json:"sets,omitempty"` // if set, Nodes is the size of each
	Gateways        int     `json:"gateways,omitempty"`
	Users           int     `json:"users,omitempty"`
	Members         int     `json:"members,omitempty"`
	Online          int     `json:"online,omitempty"`
	Posts           int     `json:"posts,omitempty"`
	Comments        int     `json:"comments_a_minute,omitempty"`
	Senders         int     `json:"senders,omitempty"`
	Connections     int     `json:"connections,omitempty"`
	InFlight        int     `json:"inflight,omitempty"`
	SizeBytes       int     `json:"size_bytes,omitempty"`
	Encrypted       bool    `json:"encrypted,omitempty"`
	Width           int     `json:"width,omitempty"` // image width in pixels
	Stored          int     `json:"stored,omitempty"`
	Cities          int     `json:"cities,omitempty"`
	Stadium         int     `json:"stadium,omitempty"`
	Finds           int     `json:"finds,omitempty"`
	Moves           int     `json:"moves,omitempty"`
	Messages        int     `json:"messages,omitempty"`
	Chats           int     `json:"chats,omitempty"`
	Searches        int     `json:"searches,omitempty"`
	Calls           int     `json:"calls,omitempty"`
	Pieces          int     `json:"pieces,omitempty"`
	Dialogs         int     `json:"dialogs,omitempty"`
	Rate            int     `json:"rate,omitempty"`
	Churn           int     `json:"churn,omitempty"`
	AwayS           float64 `json:"away_s,omitempty"`
	SessionS        float64 `json:"session_s,omitempty"`
	Bystanders      int     `json:"bystanders,omitempty"`
	Rounds          int     `json:"rounds,omitempty"`
	Reads           float64 `json:"reads,omitempty"`
	Typing          float64 `json:"typing,omitempty"`
	History         float64 `json:"history,omitempty"`
	Edits           float64 `json:"edits,omitempty"`
	ChatSizes       string  `json:"chat_sizes,omitempty"`
	Groups          int     `json:"groups,omitempty"`
	BackendMessages float64 `json:"backend_messages,omitempty"`
	BackendChats    float64 `json:"backend_chats,omitempty"`
	PaceS           float64 `json:"pace_s,omitempty"`
	InMemory        bool    `json:"in_memory,omitempty"`
	DurationS       float64 `json:"duration_s,omitempty"`
	WarmupS         float64 `json:"warmup_s"`
}

func (p Plan) parameters() Parameters {
	out := Parameters{
		Load:            p.Kind,
		Users:           p.Users,
		Members:         p.Members,
		Senders:         p.Senders,
		Connections:     p.Connections,
		Online:          p.Online,
		Posts:           p.Posts,
		Comments:        p.Comments,
		Messages:        p.Messages,
		Chats:           p.Chats,
		Searches:        p.Searches,
		Calls:           p.Calls,
		Pieces:          p.Pieces,
		PaceS:           p.Pace.Seconds(),
		Dialogs:         p.Dialogs,
		Rate:            p.Rate,
		Churn:           p.Churn,
		AwayS:           p.Away.Seconds(),
		SessionS:        p.Session.Seconds(),
		Bystanders:      p.Bystanders,
		Rounds:          p.Rounds,
		Reads:           p.Reads,
		Typing:          p.Typing,
		History:         p.History,
		Edits:           p.Edits,
		ChatSizes:       p.ChatSizes.String(),
		Groups:          p.Groups,
		BackendMessages: p.BackendMessages,
		BackendChats:    p.BackendChats,
		Stored:          p.Stored,
		Cities:          p.Cities,
		Stadium:         p.Stadium,
		Finds:           p.Finds,
		Moves:           p.Moves,
		InMemory:        p.InMemory,
		Encrypted:       p.Encrypted,
		WarmupS:         p.Warmup.Seconds(),
	}
	if p.Connections == 0 {
		out.InFlight = p.InFlight
		out.SizeBytes = p.Size
		out.DurationS = p.Duration.Seconds()
	}
	if p.Kind == "sockets" {
		out.DurationS = p.Duration.Seconds()
	}
	if p.Images {
		out.SizeBytes = 0
		out.Width = p.Width
	}
	return out
}

// String summarizes the plan for the first line of output.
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
	if q.ChatSizes != "" {
		parts = append(parts, "chat-sizes="+q.ChatSizes)
	}
	if q.Groups > 1 {
		add("groups", q.Groups)
	}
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
	add("calls", q.Calls)
	if p.Kind == "import" {
		add("messages", q.Messages)
	}
	add("pieces", q.Pieces)
	add("dialogs", q.Dialogs)
	add("rate", q.Rate)
	add("churn", q.Churn)
	add("bystanders", q.Bystanders)
	add("rounds", q.Rounds)
	if q.Reads+q.Typing+q.History != 0 {
		parts = append(parts, fmt.Sprintf("reads=%v typing=%v history=%v", q.Reads, q.Typing, q.History))
	}
	if q.Edits+q.BackendMessages+q.BackendChats != 0 {
		parts = append(parts, fmt.Sprintf("edits=%v backend-messages=%v backend-chats=%v", q.Edits, q.BackendMessages, q.BackendChats))
	}
	if p.Away != 0 {
		parts = append(parts, fmt.Sprint("away=", p.Away))
	}
	if p.Session != 0 {
		parts = append(parts, fmt.Sprint("session=", p.Session))
	}
	if q.Encrypted {
		parts = append(parts, "encrypted")
	}
	if q.InMemory {
		parts = append(parts, "in-memory")
	}
	if q.DurationS != 0 {
		parts = append(parts, fmt.Sprint("duration=", p.Duration))
	}
	if p.Kind == "operations" { // It has no warm-up, and its fixtures have their own sizes.
		return p.Kind
	}
	if p.Pace != 0 {
		parts = append(parts, fmt.Sprint("pace=", p.Pace))
	} else {
		parts = append(parts, fmt.Sprint("warmup=", p.Warmup))
	}
	return fmt.Sprintf("%s [%s]", p.Kind, strings.Join(parts, " "))
}

// settings lists the parameters in field order under their flag names. It works from their JSON encoding,
// so new fields are included automatically.
func (p Parameters) settings() (all []result.Setting) {
	text, _ := json.Marshal(p) // Encoding this struct cannot fail.
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	for _, err := d.Token(); err == nil && d.More(); {
		key, _ := d.Token() // The JSON is valid.
		var value any
		err = d.Decode(&value)
		s := result.Setting{Name: fmt.Sprint(key), Value: fmt.Sprint(value)}
		if value == true {
			s.Value = "yes" // Match the format of boolean flags.
		}
		for suffix, unit := range map[string]string{"_s": " s", "_bytes": " B", "_a_minute": " per minute"} {
			if name, ok := strings.CutSuffix(s.Name, suffix); ok {
				s = result.Setting{Name: name, Value: s.Value + unit}
			}
		}
		s.Name = strings.ReplaceAll(s.Name, "_", "-")
		if s.Name != "load" {
			all = append(all, s)
		}
	}
	return all
}
