package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gorilla/websocket"
)

const (
	scenarioTail = 300 // The size of timeline updates. It covers several pages of history.
	floodWorkers = 16  // Concurrent senders share an fsync.
)

// arguments has the arguments of all steps. The README says which step takes which.
type arguments struct {
	fault
	Chat                                      chatID
	As, User, Tenant, Device, Text, Name, How string
	On, Only, Folder                          string
	Count, From, Members, Hours, Groups, Kbps int
	Seq                                       uint64
	Seconds, Slack                            float64
	Request, Want, Error                      object

	rest object // All arguments except chat, as, want, error, on and only.
}

type stepFunc func(*run, arguments) (object, error)

// driverOps lists the commands that go to the driver unchanged, and whether they take a chat.
var driverOps = map[string]bool{
	"unwatch": true, "load_older": true, "mark_read": true, "edit": true, "delete": true, "enqueue": true, "typing": true,
	"close": false, "sign_out": false, "open_direct": false, "retry": false, "discard": false, "flush": false, "watch_user": false,
	"register_push": false, "create_group": false, "sign_in_methods": false, "storage_full": false,
	"react": true, "accept": true, "decline": true, "reconnect": false, "set_foreground": false,
	"open_thread": true, "watch_threads": true, "follow_thread": true, "stop_stream": true, "engine": false,
}

// actions run once.
var actions = map[string]stepFunc{
	"open":           (*run).openClient,
	"start":          (*run).startClient,
	"watch":          (*run).watch,
	"send":           (*run).send,
	"send_to_groups": (*run).sendToGroups,
	"send_file":      (*run).sendFile,
	"download":       (*run).download,
	"damage":         (*run).damage,
	"reinstall":      (*run).reinstall,
	"start_sign_out": func(r *run, _ arguments) (object, error) { return nil, r.write(r.ctx, "sign_out", nil) },
	"kill":           infallible(func(r *run, _ arguments) { r.kill() }),
	"suspend":        func(r *run, _ arguments) (object, error) { return nil, r.signal(r.ctx, "STOP") },
	"resume":         func(r *run, _ arguments) (object, error) { return nil, r.signal(r.ctx, "CONT") },
	"synced":         func(r *run, _ arguments) (object, error) { return nil, r.awaitSynced(r.ctx) },
	"read_all":       func(r *run, a arguments) (object, error) { return nil, r.readAll(r.ctx, a.Chat) },

	"server":         (*run).callServer,
	"as_key":         (*run).callAsKey,
	"connect":        (*run).connect,
	"post":           (*run).post,
	"flood":          (*run).flood,
	"post_to_groups": (*run).postToGroups,
	"group":          (*run).group,
	"back_up":        func(r *run, _ arguments) (object, error) { return nil, r.server.backUp(r.ctx) },
	"restore":        func(r *run, _ arguments) (object, error) { return nil, r.server.restore(r.ctx, false) },

	"restore_without_log": func(r *run, _ arguments) (object, error) { return nil, r.server.restore(r.ctx, true) },
	"crash_server": func(r *run, _ arguments) (object, error) {
		r.server.kill()
		return nil, r.server.start(r.ctx)
	},

	"fault":         infallible(func(r *run, a arguments) { r.proxy.inject(a.fault) }),
	"await_faults":  func(r *run, _ arguments) (object, error) { return nil, r.proxy.awaitFaults(r.ctx) },
	"cut":           infallible(func(r *run, _ arguments) { r.proxy.cut(false) }),
	"offline":       infallible(func(r *run, _ arguments) { r.proxy.cut(true) }),
	"repair":        infallible(func(r *run, _ arguments) { r.proxy.repair() }),
	"reset_traffic": infallible(func(r *run, _ arguments) { r.proxy.locked(func() { clear(r.proxy.counts) }) }),
	"newer_server":  infallible(func(r *run, _ arguments) { r.proxy.locked(func() { r.proxy.newer = true }) }),
	"outage":        (*run).startOutage,
	"end_outage":    infallible(func(r *run, _ arguments) { r.proxy.setOutage(nil) }),
	"hide_epochs":   infallible(func(r *run, _ arguments) { r.proxy.hideEpochs(true) }),
	"show_epochs":   infallible(func(r *run, _ arguments) { r.proxy.hideEpochs(false) }),
	"short_tokens":  infallible(func(r *run, a arguments) { r.proxy.locked(func() { r.proxy.tokenTTL = a.duration() }) }),
	"expire_tokens": infallible((*run).expireTokens),
	"wait":          infallible(func(_ *run, a arguments) { time.Sleep(a.duration()) }),
	"measure_rate":  (*run).measureRate,

	"hide_encryption": infallible(func(r *run, _ arguments) { r.proxy.tell(lie{hidesEncryption: true}) }),
	"add_to_roster":   infallible(func(r *run, a arguments) { r.proxy.tell(lie{intruder: a.User}) }),
	"swap_keys":       (*run).swapKeys,
	"stop_lying":      infallible(func(r *run, _ arguments) { r.proxy.tell(lie{}) }),

	"blackhole":        infallible(func(r *run, _ arguments) { r.link.blackHole() }),
	"link":             infallible(func(r *run, a arguments) { r.link.setSpeed(a.duration(), 1000*a.Kbps) }),
	"settle":           (*run).settle,
	"measure":          infallible((*run).measure),
	"expect_time":      (*run).expectTime,
	"expect_bytes":     (*run).expectBytes,
	"expect_heartbeat": (*run).expectHeartbeat,
}

// queries repeat until their result matches.
var queries = map[string]stepFunc{
	"expect":            (*run).view,
	"expect_server":     (*run).callServer,
	"stored":            func(r *run, a arguments) (object, error) { return r.driverOp("stored", a) },
	"expect_files":      (*run).findInFiles,
	"expect_registered": func(r *run, a arguments) (object, error) { return nil, r.checkRegistered(r.id, a.Chat) },
	"expect_history": func(r *run, a arguments) (object, error) {
		list, err := r.history(r.ctx, a.Chat)
		return object{"messages": texts(list)}, err
	},
	"expect_traffic": func(r *run, _ arguments) (counts object, err error) {
		r.proxy.locked(func() { err = convert(r.proxy.counts, &counts) })
		return counts, err
	},
}

func infallible(f func(*run, arguments)) stepFunc {
	return func(r *run, a arguments) (object, error) {
		f(r, a)
		return nil, nil
	}
}

func (a arguments) duration() time.Duration { return time.Duration(a.Seconds * float64(time.Second)) }

// series returns the step's text, or Count numbered texts.
func (a arguments) series() (list []string) {
	if a.Count == 0 {
		return []string{a.Text}
	}
	for i := range a.Count {
		list = append(list, fmt.Sprintf("%s#%d", a.Text, max(1, a.From)+i))
	}
	return list
}

func (r *run) driverOp(op string, a arguments) (object, error) {
	if driverOps[op] {
		a.rest["chat"] = a.Chat
	}
	if op == "edit" {
		a.rest["text"] = r.mark(a.Text)
	}
	return r.call(r.ctx, op, a.rest)
}

func (r *run) openClient(a arguments) (object, error) {
	maps.DeleteFunc(a.rest, func(key string, _ any) bool { return key == "user" || key == "tenant" || key == "hours" })
	a.rest["clock_offset_ms"] = (time.Duration(a.Hours) * time.Hour).Milliseconds()
	return nil, r.open(r.ctx, identity{cmp.Or(a.Tenant, "main"), cmp.Or(a.User, r.id.user), r.id.device}, a.rest)
}

func (r *run) startClient(a arguments) (object, error) {
	if _, err := r.openClient(a); err != nil {
		return nil, err
	}
	if _, err := r.watch(a); err != nil {
		return nil, err
	}
	return nil, r.awaitSynced(r.ctx)
}

func (r *run) watch(a arguments) (object, error) {
	return r.call(r.ctx, "watch", object{"chat": a.Chat, "tail": scenarioTail})
}

// send returns the last ID and the number of accepted messages, also after an error.
func (r *run) send(a arguments) (object, error) {
	result := object{}
	for i, text := range a.series() {
		r.countSent(text)
		sent, err := r.call(r.ctx, "send", object{"chat": a.Chat, "text": r.mark(text), "seq": a.Seq})
		if err != nil {
			return result, err
		}
		result["id"] = sent["id"]
		result["count"] = i + 1
	}
	return result, nil
}

func (r *run) sendToGroups(a arguments) (object, error) {
	groups, err := r.groupsNamed(a.Name)
	for a.Chat = range groups {
		if _, err := r.send(a); err != nil {
			return nil, err
		}
	}
	return nil, err
}

func (r *run) startOutage(a arguments) (object, error) {
	groups, err := r.groupsNamed(a.Name)
	r.proxy.setOutage(groups)
	return nil, err
}

// groupsNamed returns the user's groups that have a name.
func (r *run) groupsNamed(name string) (map[chatID]bool, error) {
	chats, _, err := r.server.chats(r.ctx, r.user)
	groups := map[chatID]bool{}
	for _, c := range chats {
		if c.Title == name {
			groups[c.ID] = true
		}
	}
	return groups, err
}

func (r *run) sendFile(a arguments) (object, error) {
	path := r.dir + r.mark("-upload") + ".bin"
	if err := os.WriteFile(path, noise(a.Bytes), 0o600); err != nil {
		return nil, err
	}
	return r.call(r.ctx, "send_file", object{"chat": a.Chat, "path": path})
}

// download fetches the file of the timeline's last message without text, and compares it with what sendFile sent.
func (r *run) download(a arguments) (object, error) {
	s, _, err := r.state(r.ctx)
	files := slices.DeleteFunc(withStatus(s.Timelines[a.Chat].Messages, "sent"), func(m message) bool { return m.Text != "" })
	if len(files) == 0 {
		return nil, cmp.Or(err, errors.New("the timeline has no file"))
	}
	path := r.dir + "-download.bin"
	if _, err := r.call(r.ctx, "download", object{"chat": a.Chat, "seq": files[len(files)-1].Seq, "path": path}); err != nil {
		return nil, err
	}
	got, err := os.ReadFile(path)
	if err == nil && !bytes.Equal(got, noise(a.Bytes)) {
		err = fmt.Errorf("the %d downloaded bytes differ from the %d uploaded bytes", len(got), a.Bytes)
	}
	return nil, err
}

// noise returns the same random-looking bytes on every call.
func noise(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // It never fails.
	return data
}

// damage corrupts every file of the SDK's storage, or of one of its folders.
func (r *run) damage(a arguments) (object, error) {
	return nil, filepath.WalkDir(filepath.Join(r.dir, a.Folder), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		switch a.How {
		case "overwrite":
			return os.WriteFile(path, noise(len(data)), 0o600)
		case "truncate":
			return os.Truncate(path, int64(len(data)/2))
		}
		return fmt.Errorf("unknown damage %q", a.How)
	})
}

// view returns the driver's state, with one timeline at the top level.
func (r *run) view(a arguments) (object, error) {
	s, raw, err := r.state(r.ctx)
	if err != nil {
		return nil, err
	}
	t := s.Timelines[a.Chat]
	view := object{"messages": texts(t.Messages), "has_older": t.HasOlder, "typing": t.Typing, "streams": t.Streams}
	maps.Copy(view, raw)
	reactions := object{}
	receipts := object{}
	seqs := object{}
	for _, m := range t.Messages {
		reactions[m.Text] = m.Reactions
		receipts[m.Text] = m.Receipt
		seqs[m.Text] = m.Seq
	}
	view["reactions"] = reactions
	view["receipts"] = receipts
	view["seqs"] = seqs
	maps.DeleteFunc(s.Online, func(_ string, online bool) bool { return !online })
	view["online"] = slices.Sorted(maps.Keys(s.Online))
	encryption, _ := raw["encryption"].(object)
	statuses, _ := encryption["chats"].(object)
	view["device"] = s.Encryption.Device
	view["encryption"] = statuses[fmt.Sprint(a.Chat)]
	local := slices.DeleteFunc(s.Chats, func(c chat) bool { return !c.ID.isLocal() })
	view["local_chats"] = local
	if len(local) > 0 {
		view["local_chat"] = local[0].ID
	}
	view["updates"], err = r.checked()
	return view, err
}

// connect keeps a user online until the scenario ends.
func (r *run) connect(a arguments) (object, error) {
	conn, _, err := websocket.DefaultDialer.DialContext(r.ctx, r.server.socketURL(), nil)
	if err != nil {
		return nil, err
	}
	r.sockets = append(r.sockets, conn)
	token := r.server.token(identity{"main", a.User, runnerDevice}, time.Now().Add(time.Hour))
	return nil, conn.WriteJSON(object{"id": 1, "connect": object{"token": token}})
}

func (r *run) callServer(a arguments) (response object, err error) {
	id := identity{"main", cmp.Or(a.User, r.vars["bob"].(string)), cmp.Or(a.Device, runnerDevice)}
	if a.Request == nil {
		a.Request = object{}
	}
	if r.server.encrypts && contentMethods[a.Method] {
		return r.callThroughDevice(id.user, a.Method, a.Request)
	}
	err = r.server.callAs(r.ctx, id, a.Method, a.Request, &response)
	return response, err
}

// callAsKey is like callServer, with a server key that acts as the user.
func (r *run) callAsKey(a arguments) (response object, err error) {
	key, err := r.server.serverKey(r.ctx)
	if err != nil {
		return nil, err
	}
	header := http.Header{"Authorization": {"Bearer " + key}, "Kith-User": {cmp.Or(a.User, r.vars["bob"].(string))}}
	err = r.server.post(r.ctx, header, a.Method, a.Request, &response)
	return response, err
}

func (r *run) post(a arguments) (response object, err error) {
	if a.Bytes > 0 {
		a.Text = phrase(0, a.Bytes)[:a.Bytes]
	}
	for _, text := range a.series() {
		r.countSent(text)
		request := object{"conversation_id": a.Chat, "content": object{"text": object{"text": text}}}
		maps.Copy(request, a.Request)
		if response, err = r.callServer(arguments{fault: fault{Method: "Messages.Send"}, User: a.User, Request: request}); err != nil {
			return nil, err
		}
	}
	return response, nil
}

func (r *run) flood(a arguments) (object, error) {
	return nil, concurrently(floodWorkers, func(i int) error {
		_, err := r.post(arguments{Chat: a.Chat, Text: fmt.Sprint("flood", i), Count: (a.Count + i) / floodWorkers})
		return err
	})
}

func (r *run) group(a arguments) (_ object, err error) {
	members := []string{r.vars["bob"].(string), r.vars["ann"].(string)}
	for len(members) < a.Members {
		members = append(members, newUser("member"))
	}
	var id chatID
	for i := 0; i < max(1, a.Count) && err == nil; i++ {
		id, err = r.createGroup(a.Name, members...)
	}
	return object{"chat": id}, err
}

func (r *run) expireTokens(arguments) {
	var expiry time.Time
	r.proxy.locked(func() {
		r.proxy.tokenTTL = longTTL
		expiry = r.proxy.shortExpiry
	})
	time.Sleep(time.Until(expiry.Truncate(time.Second).Add(time.Second))) // Claims are in whole seconds.
}

// measureRate measures how often the client calls a method. A slow machine only lowers the result.
func (r *run) measureRate(a arguments) (object, error) {
	started := time.Now()
	before := r.proxy.count(a.Method, 0)
	time.Sleep(time.Second)
	return object{"per_second": float64(r.proxy.count(a.Method, 0)-before) / time.Since(started).Seconds()}, nil
}
