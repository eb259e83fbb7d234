package server_test

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/backup"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

const builtInAccounts = "tenants.demo.accounts=kith"

// restoredTo is the time that the tests declare as that of the restored state.
var restoredTo = time.Date(2026, time.May, 31, 14, 5, 0, 0, time.UTC)

// signedInDevice is an installation with the tokens of one sign-in.
type signedInDevice struct {
	installation string // as a JSON field
	access       string
	refresh      string
}

// signInOn signs a user up or in. Devices with the same name are the same installation.
func (s *testServer) signInOn(t *testing.T, device, username, requestID string, signUp bool) signedInDevice {
	t.Helper()
	d := signedInDevice{installation: `"installation":{"secret":"the secret of the device ` + device + `"}`}
	reply := s.anonymousClient(t).call("SignIn.Finish", `{%s,"request_id":%q,"sign_up":%t,"proof":{"name":%q,"answer":"correct horse"}}`,
		d.installation, requestID, signUp, username)
	d.access = reply.Field("access_token")
	d.refresh = reply.Field("refresh_token")
	return d
}

func (s *testServer) refreshOn(t *testing.T, d signedInDevice) servertest.Response {
	t.Helper()
	return s.Post(t, "SignIn.Refresh", `{`+d.installation+`,"request_id":"refresh","refresh_token":"`+d.refresh+`"}`)
}

func (s *testServer) deviceIDOf(t *testing.T, d signedInDevice) string {
	t.Helper()
	who, _, refused := s.Verifier.Verify(d.access)
	if refused != nil {
		t.Fatal(refused)
	}
	return who.Device
}

// restoreIncompletely stops s, and returns a data directory with a backup whose later changes are unknown.
func (s *testServer) restoreIncompletely(t *testing.T, backupDir string) string {
	t.Helper()
	s.Close(t)
	data := s.newDataDirWithKeys(t)
	must(t, os.RemoveAll(filepath.Join(s.BackupDir, backup.LogDir)))
	must(t, restore(backupDir, data))
	must(t, datadir.MarkIncompleteRestore(data, restoredTo))
	return data
}

// wantOneRestoreNotice waits for the notice of a token's user, and checks that no second one is due.
func (s *testServer) wantOneRestoreNotice(t *testing.T, token string) {
	t.Helper()
	s.awaitRestoreAnnounced(t)
	notices := func() string {
		return s.Post(t, "ServiceMessages.SecurityNotices", `{}`, bearer(token)...).Want(t, 200, "").Text
	}
	servertest.Eventually(t, "the notice arrives", func() bool { return strings.Contains(notices(), "restored") })
	s.AwaitSettled()
	got := notices()
	wantContains(t, "the notice", got, "May 31, 2026 14:05 (UTC) was undone", "password changes", "blocks, bans and deletions")
	if n := strings.Count(got, "restored from a backup"); n != 1 {
		t.Errorf("the user has %d notices, want 1", n)
	}
}

func (s *testServer) awaitRestoreAnnounced(t *testing.T) {
	t.Helper()
	servertest.Eventually(t, "the mark is removed", func() bool {
		_, marked, err := datadir.IncompleteRestore(s.Dir)
		return err == nil && !marked
	})
}

func TestIncompleteRestore_EndsEverySession(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts)
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	laptop := s.signInOn(t, "laptop", "gardener", "1", true)
	stolen := s.signInOn(t, "stolen", "gardener", "2", false)
	stolenID := s.deviceIDOf(t, stolen)
	s.Post(t, "Calendars.Open", `{}`, bearer(laptop.access)...).Want(t, 200, "")
	feed := s.Post(t, "Calendars.List", `{}`, bearer(laptop.access)...).Field("path")
	s.Get(t, feed).Want(t, 200, "")
	fromBackend := s.DeviceToken(t, "bob", "phone", 0)
	saved, _ := s.backUp(t, "saved")
	s.Post(t, "Devices.SignOut", `{"device_id":"`+stolenID+`"}`, bearer(laptop.access)...).Want(t, 200, "")
	laterDevice := s.signInOn(t, "tablet", "gardener", "3", false)
	laterUser := s.signInOn(t, "other", "newcomer", "4", true)
	pendingLink := s.Post(t, "SignIn.UseLink", `{`+installation+`}`).Field("challenge")

	s = startServer(t, s.restoreIncompletely(t, saved), builtInAccounts)
	for _, d := range []signedInDevice{laptop, stolen, laterDevice, laterUser} {
		s.Post(t, "Devices.List", `{}`, bearer(d.access)...).Want(t, 401, "token_outdated")
		s.refreshOn(t, d).Want(t, 401, "sign_in_required")
	}
	s.Post(t, "Devices.List", `{}`, bearer(fromBackend)...).Want(t, 401, "token_outdated")
	s.Post(t, "Devices.List", `{}`, bearer(s.DeviceToken(t, "bob", "phone", 0))...).Want(t, 200, "")
	wantContains(t, "the pending sign-in",
		s.Post(t, "SignIn.Finish", `{`+installation+`,"request_id":"5","proof":{"challenge":"`+pendingLink+`"}}`).Text, "challenge_expired")
	s.Get(t, feed).Want(t, 404, "")
	s.Post(t, "Users.Create", `{"user_id":"cat"}`, bearer(key)...).Want(t, 200, "")

	again := s.signInOn(t, "laptop", "gardener", "6", false)
	if got, want := s.deviceIDOf(t, again), s.deviceIDOf(t, laptop); got != want {
		t.Errorf("the device is %s, want %s as before", got, want)
	}
	s.wantOneRestoreNotice(t, again.access)
	s.Post(t, "Dialogs.Sync", `{}`, bearer(again.access)...).Want(t, 200, "May 31, 2026")

	// A copy of the device's old tokens stays useless, and does not end its new session.
	s.Post(t, "Devices.List", `{}`, bearer(laptop.access)...).Want(t, 401, "")
	s.refreshOn(t, laptop).Want(t, 401, "sign_in_required")
	s.refreshOn(t, again).Want(t, 200, "access_token")

	// A device that is signed out again gets the error that erases its data.
	s.Post(t, "Devices.SignOut", `{"device_id":"`+stolenID+`"}`, bearer(again.access)...).Want(t, 200, "")
	s.refreshOn(t, stolen).Want(t, 401, "device_signed_out")
}

func TestIncompleteRestore_HappensOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir(), builtInAccounts)
	before := s.signInOn(t, "laptop", "gardener", "1", true)
	saved, _ := s.backUp(t, "saved")
	s = startServer(t, s.restoreIncompletely(t, saved), builtInAccounts)
	after := s.signInOn(t, "laptop", "gardener", "2", false)
	s.wantOneRestoreNotice(t, after.access)

	for _, killedBeforeUnmarking := range []bool{true, false} {
		s.Close(t)
		if killedBeforeUnmarking {
			must(t, datadir.MarkIncompleteRestore(s.Dir, restoredTo))
		}
		s = startServer(t, s.Dir, builtInAccounts)
		s.wantOneRestoreNotice(t, after.access)
		s.refreshOn(t, before).Want(t, 401, "sign_in_required")
	}
	var sent struct{ Messages []json.RawMessage }
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	must(t, json.Unmarshal([]byte(s.Post(t, "ServiceMessages.List", `{}`, bearer(key)...).Text), &sent))
	if len(sent.Messages) != 1 {
		t.Errorf("%d service messages were started, want 1", len(sent.Messages))
	}

	// Restoring the same backup again also ends the sessions that began in between.
	s = startServer(t, s.restoreIncompletely(t, saved), builtInAccounts)
	s.refreshOn(t, after).Want(t, 401, "sign_in_required")
}

func TestIncompleteRestore_PushesOnlyItsNoticeUntilSignIn(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	pushed := make(chan string, 100) // The device, and the topic, which identifies the chat or the alert.
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		pushed <- r.URL.Path + " " + r.Header.Get("Topic")
		w.WriteHeader(http.StatusCreated)
	}))
	defer service.Close()
	settings := []string{"tenants.demo.push.insecure_endpoints=true", "tenants.demo.push.wait=1ms"}
	s := startServer(t, t.TempDir(), settings...)
	bobsDevice := func(name string) httpClient {
		return httpClient{t, s.HTTPURL(), bearer(s.DeviceToken(t, "bob", name, 0))}
	}
	for _, name := range []string{"own", "stolen"} {
		bobsDevice(name).call("Consents.Give", `{"purpose":"push","version":1}`)
		bobsDevice(name).call("Push.Register", `{"address":{"provider":"WEB_PUSH","token":"%s/%s","auth":"BTBZMqHH6r4Tts7J_aSIgg",
			"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"}}`, service.URL, name)
	}
	chat := s.OpenDirect(t)
	saved, _ := s.backUp(t, "saved")
	s = startServer(t, s.restoreIncompletely(t, saved), settings...)
	topic := func(tag string) string {
		number, _ := s.Host.Tenant("demo")
		return base64.RawURLEncoding.EncodeToString(s.Host.Registry.KeyedHash(number, "push tag", "bob", tag))[:8]
	}
	var all string
	awaitPush := func(device, tag string) {
		t.Helper()
		for !strings.Contains(all, device+" "+topic(tag)) {
			all += servertest.Receive(t, pushed) + "\n"
		}
	}
	awaitPush("/own", "s:notice")
	awaitPush("/stolen", "s:notice")

	bobsDevice("own").call("Devices.List", `{}`)
	s.SendText(t, "ann", chat, "Lunch?")
	awaitPush("/own", "c:"+chat.String())
	s.AwaitSettled()
	s.Close(t) // It waits for the pushes in flight.
	for len(pushed) > 0 {
		all += <-pushed + "\n"
	}
	wantContains(t, "the pushes", all, "!/stolen "+topic("c:"+chat.String()))
}

func TestIncompleteRestore_CoversAllSets(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	settings := backupBucketSettings(objectstest.NewServer(t))
	a, b := startTwoSets(t, settings...)
	users := []string{a.userIn(t, 0, "ann"), a.userIn(t, 32, "bob")}
	var oldTokens []string
	for _, user := range users {
		oldTokens = append(oldTokens, a.DeviceToken(t, user, "phone", 0))
		must(t, a.callWithToken(t, oldTokens[len(oldTokens)-1], "Devices.List", `{}`))
	}
	wantRevoked := func(s *testServer) {
		t.Helper()
		for i, user := range users {
			s.Post(t, "Devices.List", `{}`, bearer(oldTokens[i])...).Want(t, 401, "token_outdated")
			s.wantOneRestoreNotice(t, s.DeviceToken(t, user, "phone", 0))
		}
	}
	restoreSet := func(name string, set *uint16, from ...*testServer) string {
		cmd := cli.RestoreCmd{StoreFlags: cli.StoreFlags{Set: settings}, Src: backup.S3Prefix + name, Dest: filepath.Join(t.TempDir(), "data"), ReplicaSet: set}
		for _, s := range from {
			cmd.KeyFiles = append(cmd.KeyFiles, s.Config.DefaultKeyFile())
		}
		must(t, cmd.Execute(io.Discard, io.Discard))
		must(t, datadir.ClearIncompleteRestore(cmd.Dest))
		return cmd.Dest
	}
	a.backUp(t, "saved")
	b.Close(t)
	a.Close(t)
	dirs := []string{restoreSet("saved", new(uint16(0)), a, b), restoreSet("saved", new(uint16(32)), a, b)}
	for _, dir := range dirs {
		must(t, datadir.MarkIncompleteRestore(dir, restoredTo))
	}

	settings = backupBucketSettings(objectstest.NewServer(t))
	first, awaitFirst, err := startRestoredNode(t, dirs[0], "c", append(settings, "cluster.listen="+servertest.UniqueAddr())...)
	must(t, err)
	invitation, err := first.Host.Invite("")
	must(t, err)
	second, awaitSecond, err := startRestoredNode(t, dirs[1], "d", append(settings, "cluster.listen="+servertest.UniqueAddr(), "cluster.join="+invitation)...)
	must(t, err)
	awaitFirst()
	awaitSecond()
	wantRevoked(first)
	wantRevoked(second)

	// The revocation survives a later restore that merges the sets, and that lacks nothing.
	first.backUp(t, "later")
	second.Close(t)
	first.Close(t)
	wantRevoked(startServer(t, restoreSet("later", nil, first, second)))
}
