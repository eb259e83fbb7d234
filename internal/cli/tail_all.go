package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"
	"unicode/utf8"

	"kith.example/gateway/adminapi"
)

const (
	// watchEvery is the polling interval, which is short enough to look live.
	watchEvery = 300 * time.Millisecond
	// watchAgain is the retry delay when the server does not respond.
	watchAgain = 2 * time.Second
	// widestName limits the width of the name column. Longer names overflow it.
	widestName = 20
)

// watch prints events from all conversations until ctx is done.
func (c *TailCmd) watch(ctx context.Context, out, notes io.Writer) error {
	admin := AdminFlags{File: c.File, DataDir: c.DataDir, Set: c.Set, Addr: c.Addr}
	req := adminapi.TailRequest{Who: rand.Text(), Tenant: c.Tenant, Reason: c.Content, Sudo: os.Getenv("SUDO_USER")}
	w := tailAllPrinter{out: out, colours: paletteFor(out), json: c.JSON}
	note := func(sentence string) { fmt.Fprintln(notes, "kith:", sentence) }
	for lost := false; ; {
		var news adminapi.TailResult
		err := admin.call(ctx, http.MethodPost, "/admin/tail", req, &news)
		wait := watchEvery
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (req.After == nil || ExitCode(err) == exitRefused):
			return err
		case err != nil && !lost:
			note("the server is not responding; retrying")
			lost = true
			wait = watchAgain
		case err != nil:
			wait = watchAgain
		default:
			if req.After == nil {
				note(c.greeting())
			}
			if news.Missed {
				note("some events are missing here")
			}
			lost = false
			req.After = news.After
			if err := w.print(news); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

func (c *TailCmd) greeting() string {
	if c.Content != "" {
		return "watching all conversations with message content; this access was recorded in the audit log"
	}
	return "watching all conversations without message content; press Ctrl-C to stop"
}

// tailAllPrinter prints the events of all conversations.
type tailAllPrinter struct {
	out     io.Writer
	colours palette
	json    bool
	names   int // width of the name column
}

// tailRecord is an event with its tenant and conversation, printed as one line of JSON.
type tailRecord struct {
	Tenant         string `json:"tenant"`
	ConversationID uint64 `json:"conversation_id"`
	tailEvent
}

// print prints a batch of events. It ignores EPIPE, which is normal when piping to head.
func (p *tailAllPrinter) print(news adminapi.TailResult) error {
	for _, e := range news.Events {
		event, err := parseEvent(e.Event)
		if err != nil {
			return fmt.Errorf("read an event: %w", err)
		}
		if p.json {
			err = printJSON(p.out, tailRecord{e.Tenant, e.ConversationID, event})
		} else {
			_, err = fmt.Fprintln(p.out, p.line(e, &event, news.Tenants > 1))
		}
		if errors.Is(err, syscall.EPIPE) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// line formats an event as a line of text, colored by conversation.
func (p *tailAllPrinter) line(of adminapi.TailEvent, e *tailEvent, tenants bool) string {
	where := fmt.Sprint("c:", of.ConversationID)
	if tenants {
		where = of.Tenant + " " + where
	}
	by := printable(e.By)
	p.names = max(p.names, min(widestName, utf8.RuneCountInString(by)))
	text := words(e.Type)
	said := false
	if e.Body != nil {
		text, said = e.describe()
	}
	if !said {
		text = p.colours.paint(faint, text)
	}
	hues := []string{green, yellow, blue, magenta, cyan}
	return strings.Join([]string{
		p.colours.paint(faint, time.UnixMilli(e.At).Format(clock)),
		p.colours.paint(hues[of.ConversationID%uint64(len(hues))], fmt.Sprintf("%-18s", where)),
		p.colours.paint(bold, by) + strings.Repeat(" ", max(0, p.names-utf8.RuneCountInString(by))),
		text,
	}, "  ")
}
