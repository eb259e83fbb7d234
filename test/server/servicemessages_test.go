package server_test

import (
	"net"
	"net/textproto"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

// flakySMTP starts a mail server that defers its first valid recipient, and rejects unknown@example.org.
func flakySMTP(t *testing.T) (address string, inbox chan string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, listener.Close()) })
	inbox = make(chan string, 16)
	var deferred atomic.Bool
	serve := func(c *textproto.Conn) {
		for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
			line, err := c.ReadLine()
			reply = "250 ok"
			switch {
			case err != nil || line == "QUIT":
				_ = c.Close() // The client is done.
			case strings.HasPrefix(line, "RCPT TO:<unknown@"):
				reply = "550 no such user"
			case strings.HasPrefix(line, "RCPT") && !deferred.Swap(true):
				reply = "451 try later"
			case line == "DATA" && c.PrintfLine("354 go on") == nil:
				if data, err := c.ReadDotBytes(); err == nil {
					inbox <- string(data)
				}
			}
		}
	}
	go func() { // Ends with the listener.
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			go serve(textproto.NewConn(c))
		}
	}()
	return listener.Addr().String(), inbox
}

func TestServiceMessages_EmailStoredAddresses(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	smtp, inbox := flakySMTP(t)
	dir := t.TempDir()
	s := startServer(t, dir, "tenants.demo.accounts=kith", "tenants.demo.policy.export_delay=0s",
		"tenants.demo.sign_in.mail.server="+smtp, "tenants.demo.sign_in.mail.from=kith@example.org")
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	for _, id := range []string{"ann", "unknown", "removed"} {
		s.Post(t, "Users.Create", `{"user_id":"`+id+`"}`, bearer(key)...).Want(t, 200, "")
		s.Post(t, "Credentials.Add", `{"verified":"`+id+`@example.org"}`, bearer(key, id)...).Want(t, 200, "")
	}
	s.Post(t, "Credentials.Add", `{"verified":"current@example.org"}`, bearer(key, "ann")...).Want(t, 200, "")
	s.Post(t, "Credentials.Remove", `{"id":1}`, bearer(key, "removed")...).Want(t, 200, "")
	s.Post(t, "Users.Suspend", `{"user_id":"ann","reason":"spam"}`, bearer(key)...).Want(t, 200, "")

	for _, category := range []string{"POLICY", "SECURITY"} {
		s.Post(t, "ServiceMessages.Send",
			`{"category":"`+category+`","audience":{"everyone":true},"title":"`+category+`","text":"Read me."}`,
			bearer(key)...).Want(t, 200, "")
	}
	wantContains(t, "the email", servertest.Receive(t, inbox), "To: <current@example.org>", "Subject: SECURITY (", "Read me.")
	servertest.Eventually(t, "the results of both emails", func() bool {
		return strings.Contains(s.Post(t, "ServiceMessages.Get", `{"id":2}`, bearer(key)...).Text,
			`"recipients":3,"emails":2,"emails_sent":1,"emails_failed":1`)
	})
	if len(inbox) > 0 {
		t.Errorf("unexpected email: %s", <-inbox)
	}

	ann := bearer(s.DeviceToken(t, "ann", "cli", 0))
	s.Post(t, "ServiceMessages.SecurityNotices", `{}`, ann...).Want(t, 200, "SECURITY").WantNot(t, "POLICY")
	s.Post(t, "Accounts.Export", `{}`, ann...).Want(t, 200, "")
	_, archive := s.downloadExport(t, "ann")
	wantContains(t, "the export", unzip(t, archive), "current@example.org")
	s.Close(t)
	wantInFiles(t, dir, "Read me.")
	if found := findInFiles(t, dir, "current@"); len(found) > 0 {
		t.Errorf("the address is stored in plaintext: %v", found)
	}
}
