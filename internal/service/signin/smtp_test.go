package signin

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// smtpDialog returns an SMTP server that answers each command with reply, or accepts it if reply returns "".
func smtpDialog(reply func(command string) string) func(net.Conn) {
	return func(c net.Conn) {
		conn := textproto.NewConn(c)
		for answer := "220 ready"; conn.PrintfLine("%s", answer) == nil; {
			command, err := conn.ReadLine()
			if err != nil {
				return
			}
			answer = reply(command)
			switch {
			case answer != "":
			case command == "QUIT":
				answer = "221 bye"
			case command == "DATA" && conn.PrintfLine("354 go on") == nil:
				_, _ = conn.ReadDotBytes() // The next write detects a broken connection.
				fallthrough
			default:
				answer = "250 ok"
			}
		}
	}
}

func TestMail_BlamesRecipientOnlyForItsAddress(t *testing.T) {
	t.Parallel()
	const to = "relay@privaterelay.example"
	for reply, wantRejected := range map[string]bool{
		"550 5.1.1 <" + to + ">: User unknown":        true,
		"550 no such user":                            true,
		"552 5.2.2 Mailbox full":                      true,
		"553 5.1.3 Bad address syntax":                true,
		"554 5.7.1 relay denied":                      false,
		"550 5.7.1 Client host blocked":               false,
		"550 relay not permitted":                     false,
		"553 sorry, not in my rcpthosts (#5.7.1)":     false,
		"530 Authentication required":                 false,
		"550 5.1.8 Sender address: Domain not found":  false,
		"550 5.4.5 Daily user sending limit exceeded": false,
		"550 The from address is not verified":        false,
		"450 4.2.0 Greylisted":                        false,
	} {
		fx := newFixture(t)
		fx.mailServer(smtpDialog(func(command string) string {
			if strings.HasPrefix(command, "RCPT") {
				return reply
			}
			return ""
		}))
		if err := fx.tenant.Mail.Check(t.Context(), "chat.example", to); !strings.Contains(fmt.Sprint(err), reply[4:]) {
			t.Errorf("Check = %v, want the reason %q", err, reply)
		}
		err := newSMTPSender(fx.tenant.Mail).send(t.Context(), email{id: "1", to: to}, "chat.example")
		if err == nil || errors.Is(err, errRecipientRejected) != wantRejected || strings.Contains(err.Error(), to) {
			t.Errorf("after %q, error = %v; want a rejected recipient: %t", reply, err, wantRejected)
		}
	}
}

// Microsoft 365 offers LOGIN, but accepts only XOAUTH2.
func TestMail_AuthenticatesWithOAuth(t *testing.T) {
	t.Parallel()
	var issued atomic.Int32
	entra := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.PostFormValue("grant_type") != "client_credentials" || r.PostFormValue("client_id") != "app" ||
			r.PostFormValue("client_secret") != "s3cret" || r.PostFormValue("scope") != "https://outlook.office365.com/.default" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error":"invalid_client"}`)
			return
		}
		issued.Add(1)
		fmt.Fprint(w, `{"token_type":"Bearer","access_token":"token","expires_in":3599}`)
	}))
	defer entra.Close()
	fx := newFixture(t)
	fx.mailServer(smtpDialog(func(command string) string {
		switch {
		case strings.HasPrefix(command, "EHLO"):
			return "250-hello\r\n250 AUTH LOGIN XOAUTH2"
		case command == "AUTH XOAUTH2 "+base64.StdEncoding.EncodeToString([]byte("user=codes@chat.example\x01auth=Bearer token\x01\x01")):
			return "235 2.7.0 Authentication successful"
		case strings.HasPrefix(command, "AUTH"):
			return "550 5.7.30 Basic authentication is not supported for Client Submission."
		}
		return ""
	}))
	mail := fx.tenant.Mail
	mail.User = "codes@chat.example"
	mail.OAuth = MailOAuth{TokenURL: entra.URL, ClientID: "app", ClientSecret: "s3cret"}
	fx.configure(Config{Mail: mail})
	fx.app().do(&pb.SendCodeRequest{To: annMail})
	fx.app().do(&pb.SendCodeRequest{To: eveMail})
	if issued.Load() != 1 {
		t.Errorf("two emails needed %d tokens, want 1", issued.Load())
	}

	mail.OAuth.ClientSecret = "expired"
	fx.configure(Config{Mail: mail})
	fx.app().refused(&pb.SendCodeRequest{To: "cy@example.org"}, entity.Overloaded)
	if err := mail.Check(t.Context(), "chat.example", ""); err == nil || !strings.Contains(err.Error(), "invalid_client") {
		t.Errorf("Check = %v, want the provider's reason", err)
	}
}
