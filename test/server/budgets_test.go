package server_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

// sendUntilRefused sends 18,300 random bytes repeatedly. It returns the last accepted request and its reply.
func sendUntilRefused(t *testing.T, c httpClient, conversation string, most int) (request string, reply servertest.Response) {
	t.Helper()
	data := base64.StdEncoding.EncodeToString(randomBytes(18_300))
	for i := range most + 1 {
		next := fmt.Sprintf(`{"request_id":"m%d","conversation_id":%s,"content":{"custom":{"type":"x","data":%q}}}`, i, conversation, data)
		got := c.request("POST", "/v1/Messages.Send", []byte(next), "Content-Type", "application/json")
		if got.StatusCode != 200 {
			got.Want(t, 413, "your daily storage limit")
			return request, reply
		}
		request = next
		reply = got
	}
	t.Fatalf("more than %d messages were accepted", most)
	return request, reply
}

func TestBudget_StopsFloodAndKeepsEssentialMethods(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_write_bytes=100KiB")
	direct := s.OpenDirect(t)
	ann := s.clientFor(t, "ann")
	bob := s.clientFor(t, "bob")
	own := s.SendText(t, "ann", direct, "hello")
	tribe := bob.call("Tribes.Create", `{"request_id":"t","name":"Harbour","visibility":"PUBLIC"}`).Field("conversation_id")
	ann.call("Groups.Join", `{"conversation_id":%s}`, tribe)
	request, reply := sendUntilRefused(t, ann, direct.String(), 6)
	ann.call("Messages.Send", "%s", request).Want(t, 200, reply.Text)

	id, err := strconv.ParseUint(direct.String(), 10, 64)
	must(t, err)
	err = s.connect(t, "ann", "laptop").Call(t.Context(), "Messages.Edit",
		&pb.EditRequest{ConversationId: id, Seq: own, Content: pb.TextContent("x")}, &pb.EditResponse{})
	servertest.WantError(t, "an edit over TCP from a new device", err, "your daily storage limit")
	if got := s.metric(t, "kith_budget_refused_total", "writes"); got != 2 {
		t.Errorf("%v refusals were counted, want 2", got)
	}

	post := bob.call("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"spam"}}}`, tribe).Field("seq")
	ann.call("Directs.Open", `{"request_id":"o","user_id":"bob"}`)
	ann.call("Messages.History", `{"conversation_id":%s}`, direct)
	ann.call("Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, direct, own)
	ann.call("Reports.Send", `{"conversation_id":%s,"seq":%s,"reason":"SPAM"}`, tribe, post)
	ann.call("Privacy.Block", `{"user_id":"bob"}`)
	ann.call("Groups.Leave", `{"conversation_id":%s}`, tribe)
	ann.call("Devices.SignOut", `{"device_id":"laptop"}`)
	ann.call("Accounts.Export", `{}`)
	ann.call("Accounts.Delete", `{"user_id":"ann"}`)
}

func TestBudget_BotsSpendTheirOwners(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_write_bytes=256KiB", "tenants.demo.policy.tenant_daily_write_bytes=1MiB")
	eve := s.clientFor(t, "eve")
	direct := s.OpenDirect(t)
	newBot := func(name string) testBot {
		return testBot{t: t, s: s, Token: eve.call("BotTokens.CreateBot", `{"username":%q}`, name).Field("token")}
	}
	var commands []string
	for i := range 100 {
		commands = append(commands, fmt.Sprintf(`{"command":"c%d","description":%q}`, i, strings.Repeat("😀", 256)))
	}
	setCommands := func(b testBot, language string) servertest.Response {
		return b.tryCall("setMyCommands", `{"language_code":%q,"commands":[%s]}`, language, strings.Join(commands, ","))
	}
	first, second := newBot("first_bot"), newBot("second_bot")
	for _, language := range []string{"aa", "ab"} { // 103 KB each.
		setCommands(first, language).Want(t, 200, "")
	}
	wantOverBudget(t, "the first bot", setCommands(first, "ad"))
	eve.call("Bots.Delete", `{"bot_id":"bot~first_bot"}`)
	wantOverBudget(t, "the second bot", setCommands(second, "aa"))
	wantOverBudget(t, "a new bot", setCommands(newBot("third_bot"), "aa"))
	s.SendText(t, "ann", direct, "hello")

	// Any user can make a bot spend its owner's budget, so a quarter of the budget is reserved for the owner.
	saved := json.Number(eve.call("SavedMessages.Open", "{}").Field("conversation_id"))
	s.SendText(t, "eve", saved, "my own message")
	sendUntilRefused(t, eve, saved.String(), 4)

	before := s.metric(t, "kith_budget_used_bytes", "writes")
	s.erase(t, "eve")
	if after := s.metric(t, "kith_budget_used_bytes", "writes"); before-after < 250<<10 {
		t.Errorf("kith erase reduced the tenant's usage from %v to %v, want 256 KiB less", before, after)
	}
}

func TestBudget_LimitsUploads(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_upload_bytes=2MiB", "tenants.demo.policy.tenant_daily_upload_bytes=8MiB")
	begin := func(user string, bytes, status int, reason string) {
		t.Helper()
		s.clientFor(t, user).request("POST", "/v1/uploads", nil, "Upload-Length", fmt.Sprint(bytes)).Want(t, status, reason)
	}
	begin("ann", 3<<20, 413, "your daily upload limit")
	begin("ann", 2<<20, 201, "")
	begin("ann", 1, 413, "your daily upload limit")
	for i := range 25 { // Declared sizes do not count toward the tenant's budget.
		begin(fmt.Sprint("eve", i), 2<<20, 201, "")
	}
	s.clientFor(t, "bob").upload(randomBytes(2<<20), "")
	s.clientFor(t, "cat").upload(randomBytes(2<<20), "")
	s.clientFor(t, "fay").uploadEncrypted(string(randomBytes(2 << 20)))
	begin("dan", 1<<20, 413, "server's daily upload limit")
	begin("dan", 20<<10, 201, "")
	s.SendText(t, "ann", s.OpenDirect(t), "messages have their own budget")
}

func TestBudget_IsSharedByClusterNodes(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	a, b, c := startCluster(t, "tenants.demo.policy.account_daily_write_bytes=100KiB")
	direct := a.OpenDirect(t)
	sendUntilRefused(t, b.clientFor(t, "ann"), direct.String(), 20)
	_, err := c.Call("ann", "Groups.Create", `{"name":"More"}`)
	servertest.WantError(t, "a command on another node", err, "your daily storage limit")
	wantContains(t, "the console", c.openConsole(t).request("/admin/storage/budgets", "{}"), `"account_limit":102400,"top":[{"id":"ann"`)
}

func TestBudget_FullDiskKeepsEssentialMethods(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startServer(t, dir)
	direct := s.OpenDirect(t)
	own := s.SendText(t, "ann", direct, "hello")
	theirs := s.SendText(t, "bob", direct, "spam")
	s.connect(t, "ann", "laptop")
	s.Close(t)
	s = startServer(t, dir, "storage.min_free_bytes=1024GiB", smallBudget, "tenants.demo.policy.tenant_daily_write_bytes=1GiB")
	if !s.DB.Low() {
		t.Skip("this disk has more free space than the largest min_free_bytes")
	}
	ann := s.clientFor(t, "ann")
	ann.call("Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, direct, own)
	ann.call("Reports.Send", `{"conversation_id":%s,"seq":%d,"reason":"SPAM"}`, direct, theirs)
	ann.call("Devices.SignOut", `{"device_id":"laptop"}`)
	ann.call("Accounts.Export", `{}`)
	ann.call("Accounts.Delete", `{"user_id":"ann"}`)
	if got := s.metric(t, "kith_budget_limit_bytes", "writes"); got != 4<<20 {
		t.Errorf("the tenant's budget = %v, want 4 MiB", got)
	}
}

func TestPurge_RunsEarlyOnNearlyFullDisk(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "storage.min_free_bytes=1024GiB")
	if !s.DB.Low() {
		t.Skip("this disk has more free space than the largest min_free_bytes")
	}
	servertest.Eventually(t, "the store is purged", s.AgePurge(time.Minute))
}

func TestBudget_RefundsRestOfCanceledUpload(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	ann := startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_upload_bytes=3MiB").clientFor(t, "ann")
	ref := ann.beginUpload(3 << 20)
	ann.patch(ref, 0, randomBytes(1<<20)).Want(t, 204, "")
	ann.request("DELETE", "/v1/uploads/"+ref, nil).Want(t, 204, "")
	ann.call("Files.Delete", `{"ref":%q}`, ann.upload(randomBytes(2<<20), ""))
	ann.request("POST", "/v1/uploads", nil, "Upload-Length", "1").Want(t, 413, "your daily upload limit")
}

func TestBudget_RefundsRestOfCanceledEncryptedUpload(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	ann := startServer(t, t.TempDir(), "tenants.demo.policy.account_daily_upload_bytes=3MiB").clientFor(t, "ann")
	file := ann.beginEncrypted(3 << 20)
	ann.patchEncrypted(file, 0, randomBytes(1<<20)).Want(t, 204, "")
	ann.call("EncryptedFiles.Delete", `{"id":%q,"delete_token":%q}`, file.id, file.token)
	servertest.Eventually(t, "the rest is refunded", func() bool {
		return ann.tryCall("EncryptedFiles.Begin", `{"bytes":%d}`, 2<<20).StatusCode == 200
	})
	ann.tryCall("EncryptedFiles.Begin", `{"bytes":1}`).Want(t, 413, "your daily upload limit")
}

func TestRateLimit_LeavesExportAndDeletion(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.requests_per_minute=1", "tenants.demo.policy.request_burst=10")
	ann := s.clientFor(t, "ann")
	ref := ann.call("Files.Begin", `{"bytes":100}`).Field("ref")
	for range 10 {
		ann.tryCall("Profiles.Change", `{"first_name":"Ann"}`)
	}
	ann.tryCall("Profiles.Change", `{"first_name":"Ann"}`).Want(t, 429, "")
	ann.call("Files.Delete", `{"ref":%q}`, ref)
	ann.call("Accounts.Export", `{"request_id":"export"}`)
}
