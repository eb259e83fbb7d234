package main

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// In an encrypted chat, the runner cannot write or read content through the server's API. Each other user therefore
// has a real device, a peer, with its own driver and proxy.

// peerKinds has each peer's user and device ID.
var peerKinds = map[string]struct{ user, device string }{
	"bob":    {"bob", runnerDevice},
	"cat":    {"cat", runnerDevice},
	"laptop": {"ann", runnerDevice},
	"tablet": {"ann", "tablet"},
}

// contentMethods need a device with keys.
var contentMethods = map[string]bool{"Messages.Send": true, "Messages.Edit": true, "Reactions.React": true, "Reactions.List": true}

// setUpDevices gives Ann's phone its keys and closes it. It leaves Bob's device and the scenario's others open.
func (r *run) setUpDevices(j job) error {
	bob, err := r.addPeer("bob", j.bob)
	if err != nil {
		return err
	}
	r.reader = bob
	bob.reader = bob
	first := []*device{r.device, bob}
	if err := concurrently(len(first), func(i int) error { return r.openUntil(first[i], "ready") }); err != nil {
		return err
	}
	key, err := r.call(r.ctx, "engine", object{"method": "RecoveryKey", "request": object{}})
	if err != nil {
		return err
	}
	r.vars["recovery_key"] = key["recovery_key"]
	for _, name := range j.Devices {
		if err := r.setUpPeer(name, key); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if _, err := r.call(r.ctx, "close", nil); err != nil {
		return err
	}
	r.proxy.cut(false) // A fault must not hit a late reply to the closed client.
	r.proxy.locked(func() { clear(r.proxy.counts) })
	return nil
}

// setUpPeer opens a peer, and unlocks it if it is Ann's.
func (r *run) setUpPeer(name string, recoveryKey object) error {
	peer, err := r.addPeer(name, *peerDriver)
	if err != nil {
		return err
	}
	if peer.user != r.user {
		return r.openUntil(peer, "ready")
	}
	if err := r.openUntil(peer, "locked"); err != nil {
		return err
	}
	if _, err := peer.call(r.ctx, "engine", object{"method": "Unlock", "request": recoveryKey}); err != nil {
		return err
	}
	return r.awaitDevice(peer, "ready")
}

func (r *run) addPeer(name, command string) (*device, error) {
	kind, ok := peerKinds[name]
	if !ok || !r.server.encrypts {
		return nil, fmt.Errorf("the scenario has no device %q", name)
	}
	peer, err := newDevice(r.ctx, &driver{command: command}, r.server, r.vars[kind.user].(string), false)
	if err != nil {
		return nil, err
	}
	peer.id.device = kind.device
	peer.reader = r.reader
	// As in plain chats, only a scenario's own steps move another user's markers.
	peer.proxy.inject(fault{Method: "Receipts.MarkDelivered", Action: reject, Code: "denied", Always: true, fired: true})
	r.peers[name] = peer
	return peer, nil
}

func (r *run) closePeers() {
	for _, peer := range r.peers {
		peer.kill()
		peer.close()
	}
}

// on returns a run whose steps act on a peer. A new peer is not open yet.
func (r *run) on(name string) (_ *run, err error) {
	other := *r
	other.device = r.peers[name]
	if other.device == nil {
		other.device, err = r.addPeer(name, *peerDriver)
	}
	return &other, err
}

func (r *run) openUntil(d *device, status string) error {
	if err := d.open(r.ctx, d.id, nil); err != nil {
		return err
	}
	return r.awaitDevice(d, status)
}

func (r *run) awaitDevice(d *device, status string) error {
	return eventually(r.ctx, func() error {
		s, _, err := d.state(r.ctx)
		if err != nil {
			return err
		}
		return match("the device of "+d.user, s.Encryption.Device, status)
	})
}

// createGroup is like server.createGroup. For an encrypted group, it also waits until the members' devices can receive.
func (r *run) createGroup(name string, members ...string) (chatID, error) {
	id, err := r.server.createGroup(r.ctx, name, members...)
	if err != nil || !r.server.encrypts {
		return id, err
	}
	for _, d := range r.devices() {
		if !slices.Contains(members, d.user) {
			continue
		}
		if err := eventually(r.ctx, func() error { return r.checkRegistered(d.id, id) }); err != nil {
			return 0, err
		}
	}
	return id, nil
}

func (r *run) devices() []*device {
	return slices.AppendSeq([]*device{r.device}, maps.Values(r.peers))
}

// checkRegistered returns a mismatch until a chat's roster includes a device.
func (r *run) checkRegistered(id identity, chat chatID) error {
	var status struct{ Address string }
	if err := r.server.callAs(r.ctx, id, "Keys.Status", object{}, &status); err != nil {
		return err
	}
	var roster object
	if err := r.server.callAs(r.ctx, id, rosterMethod, object{"conversation_id": chat, "address": status.Address}, &roster); err != nil {
		return err
	}
	return match("the roster for the "+id.device+" of "+id.user, roster, object{"registered": true})
}

// callThroughDevice calls one of contentMethods on a user's laptop, and repeats it after temporary errors.
func (r *run) callThroughDevice(user, method string, request object) (response object, err error) {
	devices := r.devices()
	i := slices.IndexFunc(devices, func(d *device) bool { return d.id == identity{"main", user, runnerDevice} })
	if i < 0 {
		return nil, fmt.Errorf("%s has no device with keys; list it in the scenario's devices", user)
	}
	if method != "Reactions.List" {
		request["request_id"] = rand.Text()
	}
	if content, ok := request["content"].(object); ok {
		if text, ok := content["text"].(object); ok {
			text["text"] = r.mark(fmt.Sprint(text["text"]))
		}
	}
	err = eventually(r.ctx, func() (err error) {
		response, err = devices[i].call(r.ctx, "call", object{"method": method, "request": request})
		// The device may not have received the message yet that the request refers to.
		if failure, ok := errors.AsType[sdkError](err); ok && (failure["retryable"] == true || failure["code"] == "not_found") {
			return mismatch{method + " by " + user, failure, "success"}
		}
		return err
	})
	return response, err
}

// traces returns the latest traffic of all devices.
func (r *run) traces() string {
	var text strings.Builder
	fmt.Fprintf(&text, "Trace:\n%s", &r.trace)
	for _, name := range slices.Sorted(maps.Keys(r.peers)) {
		fmt.Fprintf(&text, "\nTrace of %s:\n%s", name, &r.peers[name].trace)
	}
	return text.String()
}

// reinstall kills the driver, and deletes all of its storage.
func (r *run) reinstall(arguments) (object, error) {
	r.kill()
	return nil, errors.Join(os.RemoveAll(r.dir), os.Mkdir(r.dir, 0o700))
}

// findInFiles counts the files in the encryption store, and those of them that have a message's text or a file's content.
func (r *run) findInFiles(arguments) (object, error) {
	files := 0
	readable := 0
	err := filepath.WalkDir(filepath.Join(r.dir, "encryption"), func(path string, entry fs.DirEntry, err error) error {
		var data []byte
		if err == nil && entry.Type().IsRegular() {
			files++
			data, err = os.ReadFile(path)
		}
		if bytes.Contains(data, []byte(canary)) || bytes.Contains(data, noise(fileSampleBytes)) {
			readable++
		}
		if errors.Is(err, fs.ErrNotExist) { // The client may be erasing them.
			return nil
		}
		return err
	})
	return object{"count": files, "readable": readable}, err
}
