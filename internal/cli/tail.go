package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"kith.example/actors/entity"
	"kith.example/gateway/client"
)

// TailCmd streams the events of one conversation, one user or all conversations.
type TailCmd struct {
	ClientFlags

	Log   string `arg:"" optional:"" help:"Event log to follow: c:<conversation id>, or u: for the user's own log."`
	Since int64  `default:"-1" placeholder:"SEQ" help:"Start after this seq, or from the beginning with 0. Default: new events only."`
	JSON  bool   `name:"json" help:"Print each event as one line of JSON."`

	All     bool   `help:"Follow all conversations on the server or in --tenant, without message content. Run on the server's machine, as root or the server's user."`
	Content string `placeholder:"REASON" help:"With --all, include message content. Your name and this reason are recorded in the audit log (kith audit list)."`
}

// Help returns the detailed help for `kith tail`.
func (TailCmd) Help() string {
	return `Examples:

  kith tail c:4503599627370495 --as ann
  kith tail u: --as ann --since 0
  kith tail c:17 --json --addr wss://chat.example.org | jq .body
  kith tail --all
  kith tail --all --content "ticket 4711: spam report"

After a disconnect, the command resumes where it left off without repeating events. Gaps are reported on
standard error. Press Ctrl-C to stop.`
}

// Run implements `kith tail`.
func (c *TailCmd) Run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return c.Execute(ctx, os.Stdout, os.Stderr)
}

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *TailCmd) Execute(ctx context.Context, out, notes io.Writer) error {
	switch {
	case c.All && (c.Log != "" || c.Since >= 0 || c.As != ""):
		return usage("--all cannot be used with a log argument, --since or --as")
	case c.All:
		return c.watch(ctx, out, notes)
	case c.Content != "":
		return usage("--content needs --all")
	case c.Log == "":
		return usage("specify a log: c:<conversation id>, u: for the user's own log, or --all for all conversations")
	}
	channel, conversation, err := c.channel()
	if err != nil {
		return err
	}
	u, err := c.address("ws")
	if err != nil {
		return err
	}
	if u.Scheme != "ws" && u.Scheme != "wss" {
		return usage(fmt.Sprintf("kith tail needs a WebSocket URL such as ws://127.0.0.1:8000, but got %s", u))
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	t := tailPrinter{out: out, colours: paletteFor(out), conversation: conversation, plain: c.JSON, stop: cancel}
	err = client.Follow(ctx, client.FollowConfig{
		URL: u.String(), Token: c.token, Channel: channel, Since: c.Since,
		Event: func(_ uint64, event []byte) { t.print(event) }, Signal: t.signal,
		Note: func(sentence string) { fmt.Fprintln(notes, "kith:", sentence) },
	})
	if t.broken != nil && !errors.Is(t.broken, syscall.EPIPE) { // EPIPE is normal when piping to head.
		return t.broken
	}
	return wrapServerError(err)
}

// channel returns the name of the log's channel.
func (c *TailCmd) channel() (name string, conversation uint64, err error) {
	kind, id, _ := strings.Cut(c.Log, ":")
	switch {
	case kind == "c":
		conversation, err = strconv.ParseUint(id, 10, entity.NumberBits)
		if err != nil || conversation == 0 {
			return "", 0, usage(fmt.Sprintf("%q is invalid; use c:<conversation id> with a numeric ID", c.Log))
		}
		return c.Log, conversation, nil
	case kind != "u" || !strings.Contains(c.Log, ":"):
		return "", 0, usage(fmt.Sprintf("%q is invalid; use c:<conversation id>, or u: for the user's own log", c.Log))
	case id != "":
		return c.Log, 0, nil
	case c.As != "":
		return c.Log + c.As, 0, nil
	}
	token, err := c.token()
	if err != nil {
		return "", 0, err
	}
	id, err = subject(token)
	return c.Log + id, 0, err
}

// tailPrinter prints the events of one log, as text or JSON.
type tailPrinter struct {
	out          io.Writer
	colours      palette
	plain        bool   // print raw JSON
	conversation uint64 // zero for the user's own log
	stop         context.CancelCauseFunc
	broken       error // the first write error
}

// A tailEvent is an event of any type.
type tailEvent struct {
	Type string         `json:"type"`
	Seq  uint64         `json:"seq"`
	At   int64          `json:"at"` // unix milliseconds
	By   string         `json:"by"`
	Body map[string]any `json:"body,omitempty"`
}

// parseEvent decodes an event, keeping numbers as json.Number to preserve their formatting.
func parseEvent(text []byte) (tailEvent, error) {
	var e tailEvent
	in := json.NewDecoder(strings.NewReader(string(text)))
	in.UseNumber()
	err := in.Decode(&e)
	return e, err
}

// signal prints a signal, if it belongs to this log.
func (t *tailPrinter) signal(text []byte) {
	e, err := parseEvent(text)
	if err != nil {
		return // Signals are best effort.
	}
	about := fmt.Sprint(e.Body["conversation_id"])
	if t.conversation == 0 || about == strconv.FormatUint(t.conversation, 10) {
		t.print(text)
	}
}

// print prints an event. A write error stops the command.
func (t *tailPrinter) print(text []byte) {
	line := string(text)
	if !t.plain {
		e, err := parseEvent(text)
		if err != nil {
			line = "unreadable event: " + line
		} else {
			line = e.line(t.colours)
		}
	}
	if t.broken == nil {
		_, t.broken = fmt.Fprintln(t.out, line)
		if t.broken != nil {
			t.stop(t.broken)
		}
	}
}
