package server_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

// legalCase is a case about ann, in which pia proposes decisions and pat approves them.
type legalCase struct {
	*testServer
	t  *testing.T
	id uint64
}

func (s *testServer) openLegalCase(t *testing.T) *legalCase {
	t.Helper()
	tenant := s.Tenants.All()[0].Number
	for _, id := range []string{"pia", "pat"} {
		_, err := s.CallOn(entity.User(tenant, id), entity.KeyCaller(tenant, "test", ""), "Staff.Grant",
			&pb.GrantStaffRolesRequest{UserId: id, Roles: []pb.StaffMember_Role{pb.StaffMember_PRIVACY}})
		must(t, err)
	}
	var opened struct {
		ID uint64 `json:"case_id"`
	}
	s.MustCall(t, "pia", "Cases.Open",
		fmt.Sprintf(`{"kind":"LEGAL","user_id":"ann","text":"Order 17","due_at":%d}`, time.Now().Add(time.Hour).UnixMilli()),
		&opened)
	for _, id := range []string{"pia", "pat"} {
		s.MustCall(t, id, "Cases.Claim", fmt.Sprintf(`{"case_id":%d}`, opened.ID), &struct{}{})
	}
	return &legalCase{s, t, opened.ID}
}

// state bypasses the gateway, so that polling is not rate limited.
func (c *legalCase) state() *pb.Case {
	c.t.Helper()
	tenant := c.Tenants.All()[0].Number
	reply, err := c.CallOn(entity.Case(tenant, c.id), entity.UserCaller(tenant, "pia", "test"), "Cases.Get", &pb.GetCaseRequest{CaseId: c.id})
	must(c.t, err)
	return reply.(*pb.GetCaseResponse).Case
}

func (c *legalCase) decide(fields string) {
	c.t.Helper()
	seen := c.state().LastSeq
	c.MustCall(c.t, "pia", "Cases.Decide", fmt.Sprintf(`{"case_id":%d,"seen_seq":%d,"decision":{"statement":"Order 17",%s}}`, c.id, seen, fields), &struct{}{})
	c.MustCall(c.t, "pat", "Cases.Approve", fmt.Sprintf(`{"case_id":%d,"seen_seq":%d}`, c.id, seen+1), &struct{}{})
}

// awaitCopy waits for the first copy, and returns its download path.
func (c *legalCase) awaitCopy() string {
	c.t.Helper()
	servertest.Eventually(c.t, "the copy is ready", func() bool { return c.state().Copies[0].State == pb.DataCopy_READY })
	return fmt.Sprintf("/v1/cases/%d/copies/%d", c.id, c.state().Copies[0].Id)
}

func (c *legalCase) awaitErasure() {
	c.t.Helper()
	servertest.Eventually(c.t, "the erasure reaches the case", func() bool { return c.state().AboutErased })
	c.erase(c.t, "ann") // Waits until the erasure is complete.
}

// disclose returns the contents of all files in the first copy.
func (c *legalCase) disclose() string {
	c.t.Helper()
	path := c.awaitCopy()
	c.clientFor(c.t, "pia").request("GET", path, nil).Want(c.t, http.StatusForbidden, "disclosure_required")
	c.decide(`"outcome":"DISCLOSE"`)
	c.clientFor(c.t, "bob").request("GET", path, nil).Want(c.t, http.StatusNotFound, "case_not_found")
	file := []byte(c.clientFor(c.t, "pia").request("GET", path, nil).Want(c.t, http.StatusOK, "").Text)
	if got, want := fmt.Sprintf("%x", sha256.Sum256(file)), c.state().Copies[0].Sha256; got != want {
		c.t.Errorf("SHA-256 of the download = %s, want %s", got, want)
	}
	return unzip(c.t, file)
}

// holdDuringOutage approves a hold that this node cannot write until it restarts, and deletes ann's account.
func (s *testServer) holdDuringOutage(t *testing.T) *legalCase {
	t.Helper()
	chat := s.OpenDirect(t)
	s.SendText(t, "ann", chat, "held message")
	s.sendContent(t, "ann", chat, `{"file":{"media":{"ref":%q}}}`, s.Upload(t, "ann", "a.txt", "held file"))
	c := s.openLegalCase(t)
	must(t, os.RemoveAll(s.Files.Dir))
	c.decide(`"outcome":"HOLD"`)
	s.MustCall(t, "ann", "Accounts.Delete", `{"user_id":"ann"}`, &struct{}{})
	return c
}

func TestHold_SurvivesErasureRestartAndRestore(t *testing.T) {
	t.Parallel()
	backups := "backup.dir=" + t.TempDir()
	c := startServer(t, t.TempDir(), backups).holdDuringOutage(t)
	pending, _ := c.backUp(t, "pending")
	c.Close(t)
	c.testServer = startServerLater(t, c.Dir, time.Minute, backups)
	c.awaitErasure()
	if found, err := c.checkFiles(t, true); err != nil {
		t.Errorf("kith files check found %+v: %v", found, err)
	}
	ready, _ := c.backUp(t, "ready")
	wantContains(t, "the copy", c.disclose(), "held message", "held file")
	c.decide(`"outcome":"ANSWER"`)
	awaitObjects(t, c.Config.FilesDir())
	for _, backup := range []string{pending, ready} {
		c.Close(t)
		dir := c.newDataDirWithKeys(t)
		must(t, restore(backup, dir))
		c.testServer = startServerLater(t, dir, 2*time.Minute)
		c.awaitErasure()
		wantContains(t, "the copy in "+backup, c.disclose(), "held message", "held file")
	}
}

func TestHold_SurvivesFailover(t *testing.T) {
	t.Parallel()
	first, second, third := startCluster(t)
	c := first.holdDuringOutage(t)
	second.makeLeader(t)
	first.Close(t)
	c.testServer = third
	c.awaitErasure()
	wantContains(t, "the copy", c.disclose(), "held message", "held file")
}

func TestHold_StoresSeveralPartsInS3(t *testing.T) {
	t.Parallel()
	b := objectstest.S3(t)
	s := startServer(t, t.TempDir(), "files.s3.url="+b.URL, "files.s3.bucket="+b.Bucket,
		"files.s3.access_key="+b.AccessKey, "files.s3.secret_key_file="+b.SecretKeyFile)
	large := strings.Repeat("x", 65<<20) // More than one part.
	s.Upload(t, "ann", "large.txt", large)
	c := s.openLegalCase(t)
	c.decide(`"outcome":"HOLD"`)
	c.erase(t, "ann")
	if !strings.Contains(c.disclose(), large) {
		t.Error("the copy does not contain the file")
	}
}

func TestHold_IsNarrowedAndHiddenFromTheUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	chat := s.OpenDirect(t)
	var group struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Groups.Create", `{"name":"Club"}`, &group)
	nextMillisecond := func() int64 {
		next := s.Host.Now().UnixMilli() + 1
		servertest.Eventually(t, "the clock advances", func() bool { return s.Host.Now().UnixMilli() >= next })
		return next
	}
	send := func(user string, in json.Number, text string) {
		s.SendText(t, user, in, text+" message")
		s.sendContent(t, user, in, `{"file":{"media":{"ref":%q}}}`, s.Upload(t, user, "a.txt", text+" file"))
	}
	send("ann", chat, "excluded early")
	from := nextMillisecond()
	send("ann", chat, "ann’s")
	send("bob", chat, "bob’s")
	send("ann", group.ID, "excluded group")
	until := nextMillisecond()
	send("bob", chat, "excluded late")

	c := s.openLegalCase(t)
	c.decide(fmt.Sprintf(`"outcome":"HOLD","scope":{"conversation_ids":[%s],"from":%d,"until":%d}`, chat, from, until))
	held := c.disclose()
	wantContains(t, "the copy", held, "ann’s message", "ann’s file", "bob’s message", "bob’s file")
	if strings.Contains(held, "excluded ") {
		t.Error("the copy contains data outside its scope")
	}
	s.MustCall(t, "ann", "Accounts.Export", `{}`, &struct{}{})
	_, own := s.downloadExport(t, "ann")
	servertest.Response{Text: unzip(t, own)}.WantNot(t, fmt.Sprint(c.id), "Order 17", "LEGAL", "OperatorExport")
}

func TestHold_IncludesTheThreadsOfAChat(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	type conversation struct {
		ID json.Number `json:"conversation_id"`
	}
	createWithReply := func(name string) json.Number {
		var group, thread conversation
		s.MustCall(t, "ann", "Groups.Create", fmt.Sprintf(`{"name":%q}`, name), &group)
		s.SendText(t, "ann", group.ID, name+" root")
		s.MustCall(t, "ann", "Comments.Open", fmt.Sprintf(`{"conversation_id":%s,"seq":2}`, group.ID), &thread)
		s.SendText(t, "ann", thread.ID, name+" reply")
		return group.ID
	}
	group := createWithReply("held")
	createWithReply("excluded")

	c := s.openLegalCase(t)
	c.decide(fmt.Sprintf(`"outcome":"HOLD","scope":{"conversation_ids":[%s]}`, group))
	held := c.disclose()
	wantContains(t, "the copy", held, "held root", "held reply")
	servertest.Response{Text: held}.WantNot(t, "excluded root", "excluded reply")
}

func TestHold_AbortsACorruptDownload(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	c := s.openLegalCase(t)
	c.decide(`"outcome":"HOLD"`)
	c.disclose()
	for _, path := range objectFiles(t, s.Config.FilesDir()) {
		flipMiddleBit(t, path)
	}
	resp, err := s.clientFor(t, "pia").tryOpen("GET", c.awaitCopy(), nil)
	if err == nil {
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
	}
	if err == nil {
		t.Error("the download of a corrupt copy succeeded")
	}
}
