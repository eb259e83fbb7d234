package clients

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/internal/demo/fakepayment"
)

// startBotServer starts a server with the fake payment provider.
func startBotServer(t *testing.T) *server {
	provider := httptest.NewServer(fakepayment.New())
	t.Cleanup(provider.Close)
	s := startWith(t, fmt.Sprintf("[payments]\nfake_url = %q\n", provider.URL))
	_, err := s.configure() // `kith bot` needs the ports that the server has chosen.
	must(t, err)
	return s
}

// A botAccount is the output of `kith bot create`, with the settings for the bot's program.
type botAccount struct {
	Token  string `json:"token"`
	UserID string `json:"user_id"`

	server        *server
	providerToken string
	webhookSecret string // If it is empty, the bot polls.
}

func (s *server) createBot(t *testing.T) *botAccount {
	out := runIn(t, environment(), program, "bot", "create", fmt.Sprintf("test%d_bot", userCounter.Add(1)),
		"--inline", "--insecure-urls", "--json", "--config", filepath.Join(s.dir, "kith.toml"), "--tenant", plain)
	b := &botAccount{server: s, providerToken: "TEST"}
	must(t, json.Unmarshal([]byte(out), b))
	return b
}

// run runs the bot's program until the test ends, and returns its output. Libraries log the errors of
// handlers and continue, so the test fails if the output has a Python stack trace.
func (b *botAccount) run(t *testing.T, command ...string) *logFile {
	output := &logFile{}
	must(t, output.open(filepath.Join(t.TempDir(), "output")))
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = append(environment(), "KITH="+b.server.url(""), "BOT_TOKEN="+b.Token, "PROVIDER_TOKEN="+b.providerToken, "WEBHOOK_SECRET="+b.webhookSecret)
	cmd.Stdout, cmd.Stderr = output, output
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // The context has killed the process, unless it exited before.
		if t.Failed() || cmd.ProcessState.Exited() || strings.Contains(output.tail(), "Traceback") {
			t.Errorf("%v: %v\n%s", command, cmd.ProcessState, output.tail())
		}
	})
	return output
}

// aiogramCommand returns the command that runs a script with aiogram. Importing aiogram takes seconds.
func aiogramCommand(t *testing.T, script string) []string {
	requireInterop(t)
	return []string{"env", "PYTHONPATH=" + filepath.Join(os.Getenv("INTEROP_CACHE"), "aiogram"), "python3", script}
}

func (b *botAccount) newUser(t *testing.T, name string) *person {
	p := b.server.people(plain, strings.ToLower(name))[0]
	p.post(t, "Profiles.Change", object{"first_name": name})
	return p
}

// A botChat is a conversation with a bot, as one user sees it.
type botChat struct {
	bot  *botAccount
	user *person
	id   uint64
}

// directChat opens a chat between the bot and a new user named Ann.
func (b *botAccount) directChat(t *testing.T) botChat {
	ann := b.newUser(t, "Ann")
	return botChat{b, ann, ann.post(t, "Directs.Open", object{"user_id": b.UserID}).number(t, "conversation_id")}
}

// managedChat creates a group or channel with the given method, and makes the bot an admin.
func (b *botAccount) managedChat(t *testing.T, method string) botChat {
	owner := b.newUser(t, "Ann")
	c := botChat{b, owner, owner.post(t, method, object{"request_id": "create", "name": "Club"}).number(t, "conversation_id")}
	c.call(t, "Groups.Invite", object{"user_ids": []string{b.UserID}})
	c.call(t, "Groups.SetRole", object{"user_id": b.UserID, "role": "ADMIN"})
	return c
}

// as returns the chat as another user sees it.
func (c botChat) as(user *person) botChat { return botChat{c.bot, user, c.id} }

func (c botChat) call(t *testing.T, method string, req object) object {
	t.Helper()
	req["conversation_id"] = c.id
	return c.user.post(t, method, req)
}

func (c botChat) say(t *testing.T, words string) uint64 {
	t.Helper()
	return c.user.say(t, c.id, words)
}

// botStartTimeout is longer than waitTimeout, because importing aiogram takes several seconds of CPU time.
// It competes for that time with the load tests, which run in parallel.
const botStartTimeout = 5 * time.Minute

// awaitMenu waits until the bot's program has started and set its commands.
func (c botChat) awaitMenu(t *testing.T) {
	deadline := time.Now().Add(botStartTimeout)
	for range time.Tick(200 * time.Millisecond) {
		err := checkJSON(c.call(t, "Bots.Menu", object{}), "Start a quiz")
		if err == nil || time.Now().After(deadline) {
			must(t, err)
			return
		}
	}
}

// awaitReply returns the bot's first message whose JSON content contains all the fragments.
func (c botChat) awaitReply(t *testing.T, fragments ...string) (reply event) {
	t.Helper()
	until(t, func() error {
		messages := c.user.messages(t, c.id)
		for _, reply = range messages {
			// Channel posts have no author.
			if (reply.By == c.bot.UserID || reply.By == "") && checkJSON(reply.Body["content"], fragments...) == nil {
				return nil
			}
		}
		return fmt.Errorf("messages = %v, want a reply with %q", messages, fragments)
	})
	return reply
}

// checkJSON returns an error unless value, as JSON with sorted keys, contains all the fragments.
func checkJSON(value any, fragments ...string) error {
	encoded, err := json.Marshal(value)
	for _, fragment := range fragments {
		if err == nil && !bytes.Contains(encoded, []byte(fragment)) {
			err = fmt.Errorf("got %s, want %s in it", encoded, fragment)
		}
	}
	return err
}

// upload stores a file and returns the media object that refers to it.
func (c botChat) upload(t *testing.T, name string, data []byte) object {
	var file struct{ Ref string }
	must(t, json.Unmarshal(c.transfer(t, http.MethodPost, "/v1/uploads?filename="+url.QueryEscape(name), data), &file))
	return object{"ref": file.Ref}
}

// download returns the file of a message whose content has the given type.
func (c botChat) download(t *testing.T, message event, contentType string) []byte {
	ref := message.Body.at("content", contentType, "media", "ref")
	return c.transfer(t, http.MethodGet, fmt.Sprintf("/v1/files/%s?conversation_id=%d&seq=%d", ref, c.id, message.Seq), nil)
}

func (c botChat) transfer(t *testing.T, method, path string, data []byte) []byte {
	req, err := http.NewRequest(method, c.bot.server.url(path), bytes.NewReader(data))
	must(t, err)
	req.Header.Set("Authorization", "Bearer "+c.user.token(t, "curl"))
	resp, err := httpClient.Do(req)
	must(t, err)
	body, err := readAll(resp)
	if err != nil || resp.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: status %d, %v: %s", method, path, resp.StatusCode, err, body)
	}
	return body
}
