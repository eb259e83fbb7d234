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

	"kith/actors/entity"
	"kith/gateway/client"
)

// TailCmd prints the events of a conversation, of a user or of all conversations as they happen.
type TailCmd struct {
	ClientFlags

	Log   string `arg:"" optional:"" help:"Log to follow: c:<conversation id>, or u: for the user's own."`
	Since int64  `default:"-1" placeholder:"SEQ" help:"Begin after the event with this seq; 0 is the beginning. Default: now."`
	JSON  bool   `name:"json" help:"Print each event as one line of JSON."`

	All     bool   `help:"Follow all conversations of --tenant, or of the server. Prints who does what where, without contents. Works only on the server's machine, for root and the user who runs the server."`
	Content string `placeholder:"REASON" help:"With --all: print messages, too. The server records who reads them and why: see kith inspections."`
}

// Help is what `kith tail --help` says below its first line.
func (TailCmd) Help() string {
	return `Examples:

  kith tail c:4503599627370495 --as ann
  kith tail u: --as ann --since 0
  kith tail c:17 --json --addr wss://chat.example.org | jq .body
  kith tail --all
  kith tail --all --content "ticket 4711: somebody reported spam"

After a disconnect it continues where it was, and prints each event once. If events are missing, it says so on
standard error. Ctrl-C ends it.`
}

// Run follows a log until it is told to stop.
func (c *TailCmd) Run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return c.Execute(ctx, os.Stdout, os.Stderr)
}

// Execute is Run with explicit inputs and outputs.
func (c *TailCmd) Execute(ctx context.Context, out, notes io.Writer) error {
	switch {
	case c.All && (c.Log != "" || c.Since >= 0 || c.As != ""):
		return usage("--all follows all conversations from now on, for the operator; leave out the log, --since and --as")
	case c.All:
		return c.watch(ctx, out, notes)
	case c.Content != "":
		return usage("--content needs --all")
	case c.Log == "":
		return usage("specify a log: c:<conversation id>, u: for the user's own, or --all for all conversations")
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
		return usage(fmt.Sprintf("kith tail needs a WebSocket address, for example ws://127.0.0.1:8000, and not %s", u))
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	t := tailPrinter{out: out, colours: colours(out), conversation: conversation, plain: c.JSON, stop: cancel}
	err = client.Follow(ctx, client.FollowConfig{
		URL: u.String(), Token: c.token, Channel: channel, Since: c.Since,
		Event: func(_ uint64, event []byte) { t.print(event) }, Signal: t.signal,
		Note: func(sentence string) { fmt.Fprintln(notes, "kith:", sentence) },
	})
	if t.broken != nil && !errors.Is(t.broken, syscall.EPIPE) { // The reader has ended, for example head.
		return t.broken
	}
	return refusal(err)
}

// channel returns the name of the log's channel.
func (c *TailCmd) channel() (name string, conversation uint64, err error) {
	kind, id, _ := strings.Cut(c.Log, ":")
	switch {
	case kind == "c":
		conversation, err = strconv.ParseUint(id, 10, entity.NumberBits)
		if err != nil || conversation == 0 {
			return "", 0, usage(fmt.Sprintf("%q is invalid; use c:<conversation id>, which is a number", c.Log))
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
	plain        bool   // JSON
	conversation uint64 // 0: the user's own log
	stop         context.CancelCauseFunc
	broken       error // writing failed
}

// A tailEvent is an event of any type.
type tailEvent struct {
	Type string         `json:"type"`
	Seq  uint64         `json:"seq"`
	At   int64          `json:"at"` // unix milliseconds
	By   string         `json:"by"`
	Body map[string]any `json:"body,omitempty"`
}

// parseEvent decodes an event. Numbers keep their notation.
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
		return // Signals may be lost.
	}
	about := fmt.Sprint(e.Body["conversation_id"])
	if t.conversation == 0 || about == strconv.FormatUint(t.conversation, 10) {
		t.print(text)
	}
}

// print prints an event.
func (t *tailPrinter) print(text []byte) {
	line := string(text)
	if !t.plain {
		e, err := parseEvent(text)
		if err != nil {
			line = "an event that cannot be read: " + line
		} else {
			line = e.line(t.colours)
		}
	}
	if t.broken == nil {
		if _, t.broken = fmt.Fprintln(t.out, line); t.broken != nil {
			t.stop(t.broken)
		}
	}
}
