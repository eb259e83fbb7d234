package clients

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

// A browser is Debian's Chromium in headless mode. It is controlled with the DevTools
// protocol over two pipes; each message is JSON followed by a zero byte. It ends when
// the pipes are closed, even if the tests are killed.
type browser struct {
	cmd *exec.Cmd
	dir string // holds the browser's profile and log
	log logFile
	to  *os.File // commands for the browser

	mu      sync.Mutex // guards the fields below, and writes to the pipe
	last    uint64     // id of the last request
	waiting map[uint64]chan message
	tabs    map[string]*tab // by session
	over    error           // why the browser has ended
}

// A message is a request, a reply or an event.
type message struct {
	ID      uint64          `json:"id,omitempty"`
	Session string          `json:"sessionId,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  json.RawMessage `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *struct {
		Message string `json:"message"`
	} `json:"error,omitempty"`
}

// chromium is shared by all tests that need a browser.
var chromium sharedBrowser

type sharedBrowser struct {
	once    sync.Once
	browser *browser
	err     error
}

// open returns a new tab, which shares no storage with others.
func (s *sharedBrowser) open(t testing.TB) *tab {
	t.Helper()
	requirePrograms(t, chromiumProgram)
	s.once.Do(func() { s.browser, s.err = startBrowser() })
	must(t, s.err)
	tab, err := s.browser.open(timeoutContext(t))
	must(t, err)
	t.Cleanup(func() {
		tab.read(func() {
			if t.Failed() && len(tab.console) > 0 {
				t.Logf("the console of the page:\n%s", strings.Join(tab.console, "\n"))
			}
		})
		// t.Context has already ended when the test cleans up.
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		must(t, tab.close(ctx))
	})
	return tab
}

func (s *sharedBrowser) stop() error {
	if s.browser == nil {
		return nil
	}
	return s.browser.stop()
}

// chromiumProgram is the name of Chromium's executable on Debian.
const chromiumProgram = "chromium"

// chromiumFlags disable Chromium's background network traffic and its throttling of background tabs.
var chromiumFlags = []string{
	"--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-dev-shm-usage",
	"--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
	"--disable-quic", "--disable-breakpad", "--disable-extensions",
	"--disable-background-timer-throttling", "--disable-renderer-backgrounding",
}

func startBrowser() (b *browser, err error) {
	b = &browser{waiting: map[uint64]chan message{}, tabs: map[string]*tab{}}
	if b.dir, err = os.MkdirTemp("", "kith-chromium-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(b.dir))
		}
	}()
	if err = b.log.open(b.dir + "/log"); err != nil {
		return nil, err
	}
	hears, to, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	from, says, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	flags := append([]string{"--user-data-dir=" + b.dir + "/profile"}, chromiumFlags...)
	if os.Geteuid() == 0 {
		flags = append(flags, "--no-sandbox") // Chromium requires this flag to run as root.
	}
	shell, _ := exec.LookPath("chromium-headless-shell") // Optional, but opens tabs much faster.
	b.to = to
	b.cmd = exec.Command(cmp.Or(shell, chromiumProgram), flags...)
	b.cmd.ExtraFiles = []*os.File{hears, says} // File descriptors 3 and 4 of the browser.
	b.cmd.Env = append(environment(), "HOME="+b.dir)
	// Child processes inherit the output pipe, so Wait returns only after all of them have exited.
	b.cmd.Stdout = &b.log
	b.cmd.Stderr = &b.log
	b.cmd.WaitDelay = waitTimeout
	if err = b.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", chromiumProgram, err)
	}
	go b.listen(from)
	return b, errors.Join(hears.Close(), says.Close())
}

// stop ends the browser and deletes its files.
func (b *browser) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := b.call(ctx, "", "Browser.close", nil, nil); err != nil {
		return errors.Join(err, b.cmd.Process.Kill(), b.cmd.Wait(), os.RemoveAll(b.dir))
	}
	if err := b.cmd.Wait(); err != nil {
		return errors.Join(fmt.Errorf("%s: %w\n%s", chromiumProgram, err, b.log.tail()), os.RemoveAll(b.dir))
	}
	return errors.Join(b.to.Close(), b.log.file.Close(), os.RemoveAll(b.dir))
}

// call sends a command to the browser, or to the page of a session, and decodes its
// reply into result.
func (b *browser) call(ctx context.Context, session, method string, params, result any) error {
	request := message{Session: session, Method: method}
	reply := make(chan message, 1) // Exactly one reply comes.
	var err error
	if request.Params, err = json.Marshal(params); err != nil {
		return err
	}
	if params == nil {
		request.Params = nil
	}
	if err := b.tell(&request, reply); err != nil {
		return fmt.Errorf("%s: %w\n%s", method, err, b.log.tail())
	}
	select {
	case m, ok := <-reply:
		switch {
		case !ok:
			return fmt.Errorf("%s: the browser ended\n%s", method, b.log.tail())
		case m.Error != nil:
			return fmt.Errorf("%s: %s", method, m.Error.Message)
		case result != nil:
			return json.Unmarshal(m.Result, result)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", method, ctx.Err())
	}
}

// tell sends a request. Its reply goes to the channel.
func (b *browser) tell(request *message, reply chan message) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.over != nil {
		return b.over
	}
	b.last++
	request.ID = b.last
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	b.waiting[request.ID] = reply
	_, err = b.to.Write(append(text, 0))
	return err
}

// listen reads the browser's messages until it ends.
func (b *browser) listen(from *os.File) {
	lines := bufio.NewReader(from)
	for {
		text, err := lines.ReadBytes(0)
		if err != nil {
			b.ended(errors.Join(err, from.Close()))
			return
		}
		var m message
		if err := json.Unmarshal(bytes.TrimSuffix(text, []byte{0}), &m); err != nil {
			b.ended(fmt.Errorf("the browser said %q: %w", text, err))
			return
		}
		b.mu.Lock()
		reply := b.waiting[m.ID]
		tab := b.tabs[m.Session]
		delete(b.waiting, m.ID)
		b.mu.Unlock()
		switch {
		case reply != nil:
			reply <- m
		case tab != nil:
			tab.hear(m)
		}
	}
}

// ended releases all callers that wait for replies.
func (b *browser) ended(why error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.over = why
	for id, reply := range b.waiting {
		close(reply)
		delete(b.waiting, id)
	}
}
