// Command driver exposes the SDK's public API to the conformance suite. See sdk/conformance/README.md.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee"
)

type object = map[string]any

// A chatID is signed in the driver protocol, because a local chat's is negative.
type chatID = int64

type command struct {
	Op, URL, Dir, Token, Corrupt, User, Text, Path, Name, ID, Following, Method string

	Chat                  chatID
	Seq                   uint64
	Tail                  int
	Full, Foreground      bool
	Encryption, Encrypted bool
	Request               json.RawMessage
	Emoji                 []string
	UserID                string                           `json:"user_id"`
	StayConnected         bool                             `json:"stay_connected"`
	DefaultBackoff        bool                             `json:"default_backoff"`
	TokenURL              string                           `json:"token_url"`
	SignIn                *struct{ Name, Password string } `json:"sign_in"`
	ClockOffsetMS         int64                            `json:"clock_offset_ms"`
}

func (c command) chat() uint64 { return uint64(c.Chat) }

// A driver is the state between the commands open and close.
type driver struct {
	client    *kith.Client
	storage   faultyStorage
	timelines map[uint64]watchedTimeline
	users     map[string]kith.Observable[*api.PersonItem]
	threads   *kith.Observable[[]*api.ThreadItem]

	mu     sync.Mutex // guards errors and events
	errors []object
	events map[string]bool
}

type watchedTimeline struct {
	*kith.Timeline
	stop func()
}

type faultyStorage struct {
	*kith.FileStorage
	full atomic.Bool
}

func (s *faultyStorage) Write(changes map[string][]byte) error {
	if s.full.Load() {
		return errors.New("the disk is full")
	}
	return s.FileStorage.Write(changes)
}

func main() {
	d := &driver{}
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var cmd command
		if err := in.Decode(&cmd); err != nil {
			log.Fatal(err)
		}
		if cmd.Op == "open" || cmd.Op == "close" {
			d.close()
			d = &driver{timelines: map[uint64]watchedTimeline{}, users: map[string]kith.Observable[*api.PersonItem]{}, events: map[string]bool{}}
		}
		if result, err := d.run(context.Background(), cmd); err != nil {
			writeLine(object{"error": errorJSON(err)})
		} else if result == nil {
			writeLine(object{"ok": object{}})
		} else {
			writeLine(object{"ok": result})
		}
	}
	d.close()
}

// writeLine is safe for concurrent use, because it makes one call of os.File.Write.
func writeLine(line object) {
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

// run runs the commands that have a result, and passes the others to perform.
func (d *driver) run(ctx context.Context, cmd command) (object, error) {
	c := d.client
	switch cmd.Op {
	case "state":
		return d.state(), nil
	case "open_direct":
		chat, err := c.OpenDirect(ctx, cmd.User)
		return object{"chat": chat}, err
	case "open_thread":
		thread, err := c.OpenThread(ctx, cmd.chat(), cmd.Seq)
		return object{"chat": thread}, err
	case "send":
		if cmd.Seq != 0 {
			reply := &api.SendRequest{ConversationId: cmd.chat(), Content: kith.Text(cmd.Text), Reply: &api.Reply{Seq: cmd.Seq}}
			id, err := kith.Enqueue(c, api.MessagesSend, reply)
			return object{"id": id}, err
		}
		id, err := c.Send(cmd.chat(), cmd.Text)
		return object{"id": id}, err
	case "send_file":
		id, err := c.SendFile(cmd.chat(), kith.File{Path: cmd.Path, Type: "application/octet-stream"}, nil)
		return object{"id": id}, err
	case "react":
		id, err := c.React(cmd.chat(), cmd.Seq, cmd.Emoji...)
		return object{"id": id}, err
	case "enqueue":
		id, err := kith.Enqueue(c, api.GroupsChange, &api.ChangeGroupRequest{ConversationId: cmd.chat(), Name: &cmd.Name})
		return object{"id": id}, err
	case "create_group":
		resp, err := kith.Call(ctx, c, api.GroupsCreate, &api.CreateGroupRequest{Name: cmd.Name, Encrypted: cmd.Encrypted})
		return object{"chat": resp.GetConversationId()}, err
	case "sign_in_methods":
		resp, err := kith.Call(ctx, c, api.SignInMethods, nil)
		return object{"password_sign_up": resp.GetPasswordSignUp()}, err
	case "call":
		return callContentMethod(ctx, c, cmd.Method, cmd.Request)
	case "history":
		return history(ctx, c, cmd.chat())
	case "engine":
		return callEngine(ctx, c.Encryption(), cmd.Method, cmd.Request)
	case "stored":
		keys, err := d.keysContaining(cmd.Text)
		return object{"count": len(keys)}, err
	}
	return nil, d.perform(ctx, cmd)
}

func (d *driver) perform(ctx context.Context, cmd command) error {
	c := d.client
	switch cmd.Op {
	case "open":
		return d.open(ctx, cmd)
	case "close":
	case "sign_out":
		return c.SignOut(ctx)
	case "reconnect":
		c.Reconnect()
	case "set_foreground":
		c.SetForeground(cmd.Foreground)
	case "accept":
		return c.Accept(ctx, cmd.chat())
	case "decline":
		return c.Decline(ctx, cmd.chat())
	case "watch":
		d.watch(ctx, cmd)
	case "unwatch":
		d.unwatch(cmd.chat())
	case "load_older":
		return d.timelines[cmd.chat()].LoadOlder(ctx)
	case "mark_read":
		d.timelines[cmd.chat()].MarkRead()
	case "stop_stream":
		return d.timelines[cmd.chat()].StopStream(ctx, cmd.Seq)
	case "download":
		return d.download(ctx, cmd)
	case "edit":
		return edit(ctx, c, cmd.chat(), cmd.Seq, kith.Text(cmd.Text))
	case "delete":
		return revoke(ctx, c, cmd.chat(), cmd.Seq)
	case "retry":
		return c.Outbox().Retry(cmd.ID)
	case "discard":
		return c.Outbox().Discard(cmd.ID)
	case "flush":
		return c.Outbox().Flush(ctx)
	case "typing":
		return c.SendTyping(ctx, cmd.chat())
	case "watch_user":
		d.users[cmd.User] = c.WatchUser(ctx, cmd.User)
	case "watch_threads":
		d.threads = new(c.WatchThreads(ctx, cmd.chat()))
	case "follow_thread":
		return c.SetThreadFollowing(ctx, cmd.chat(), cmd.Seq, kith.Following(slices.Index(followingNames, cmd.Following)))
	case "register_push":
		return c.RegisterPush(ctx, &api.PushAddress{Provider: api.PushAddress_FCM, Token: cmd.Token})
	case "storage_full":
		d.storage.full.Store(cmd.Full)
	default:
		return fmt.Errorf("unknown op %q", cmd.Op)
	}
	return nil
}

func (d *driver) open(ctx context.Context, cmd command) (err error) {
	if d.storage.FileStorage, err = kith.OpenFileStorage(filepath.Join(cmd.Dir, "kith.db")); err != nil {
		return err
	}
	if cmd.Corrupt != "" {
		if err := d.corrupt(cmd.Corrupt); err != nil {
			return err
		}
	}
	opts := kith.Options{
		URL: cmd.URL, Token: cmd.Token, Storage: &d.storage, OnError: d.recordError,
		UserID: cmd.UserID, StayConnected: cmd.StayConnected, MaxOutbox: 200,
		Now: func() time.Time { return time.Now().Add(time.Duration(cmd.ClockOffsetMS) * time.Millisecond) },
	}
	if cmd.Encryption {
		opts.Encryption = e2ee.In(filepath.Join(cmd.Dir, "encryption"))
	}
	if !cmd.DefaultBackoff {
		opts.MinBackoff = 10 * time.Millisecond
		opts.MaxBackoff = 200 * time.Millisecond
	}
	if cmd.TokenURL != "" {
		opts.GetToken = func(ctx context.Context) (string, error) { return fetchToken(ctx, cmd.TokenURL) }
	}
	if cmd.SignIn != nil {
		if opts.Auth, err = kith.OpenAuth(kith.AuthOptions{URL: cmd.URL, Storage: &d.storage}); err == nil && cmd.SignIn.Name != "" {
			_, err = opts.Auth.SignIn(ctx, cmd.SignIn.Name, cmd.SignIn.Password)
		}
		if err != nil {
			return err
		}
	}
	if d.client, err = kith.Open(ctx, opts); err == nil {
		go d.recordEvents(d.client.Events(ctx)) // Exits when the client stops.
	}
	return err
}

func fetchToken(ctx context.Context, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	token, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = errors.New(resp.Status)
	}
	return string(token), errors.Join(err, resp.Body.Close())
}

func (d *driver) close() {
	for chat := range d.timelines {
		d.unwatch(chat)
	}
	var err error
	if d.client != nil {
		err = d.client.Close()
	}
	if d.storage.FileStorage != nil {
		err = errors.Join(err, d.storage.Close())
	}
	if err != nil {
		log.Print(err)
	}
}

func (d *driver) watch(ctx context.Context, cmd command) {
	d.unwatch(cmd.chat())
	timeline := d.client.Timeline(cmd.chat())
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for messages := range timeline.Messages().Watch(ctx) {
			writeLine(object{"timeline": cmd.Chat, "messages": messagesJSON(messages[max(0, len(messages)-cmd.Tail):])})
		}
	})
	d.timelines[cmd.chat()] = watchedTimeline{timeline, func() {
		cancel()
		reporter.Wait()
	}}
}

func (d *driver) unwatch(chat uint64) {
	if t, ok := d.timelines[chat]; ok {
		t.stop()
		t.Close()
		delete(d.timelines, chat)
	}
}

func (d *driver) download(ctx context.Context, cmd command) error {
	for _, m := range d.timelines[cmd.chat()].Messages().Get() {
		if m.Seq == cmd.Seq {
			file, err := os.Create(cmd.Path)
			if err != nil {
				return err
			}
			return errors.Join(d.client.Download(ctx, file, m), file.Close())
		}
	}
	return fmt.Errorf("the timeline has no message %d", cmd.Seq)
}

func (d *driver) keysContaining(text string) (keys []string, err error) {
	values, err := d.storage.Read("")
	for key, value := range values {
		if bytes.Contains(value, []byte(text)) {
			keys = append(keys, key)
		}
	}
	return keys, err
}

func (d *driver) corrupt(text string) error {
	keys, err := d.keysContaining(text)
	changes := map[string][]byte{}
	for _, key := range keys {
		changes[key] = []byte("{corrupt")
	}
	return errors.Join(err, d.storage.Write(changes))
}

// edit queues the edit while the client is offline, because Client.Edit needs a connection.
func edit(ctx context.Context, c *kith.Client, chat, seq uint64, content *api.Content) error {
	if c.Status().Get() != kith.Connecting {
		return c.Edit(ctx, chat, seq, content)
	}
	_, err := kith.Enqueue(c, api.MessagesEdit, &api.EditRequest{ConversationId: chat, Seq: seq, Content: content})
	return err
}

// revoke is like edit, for a deletion.
func revoke(ctx context.Context, c *kith.Client, chat, seq uint64) error {
	if c.Status().Get() != kith.Connecting {
		return c.Delete(ctx, chat, seq)
	}
	_, err := kith.Enqueue(c, api.MessagesRevoke, &api.RevokeRequest{ConversationId: chat, Seq: seq})
	return err
}
