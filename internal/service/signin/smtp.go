package signin

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"kith.example/gateway/ratelimit"
)

// An smtpSender sends email through a tenant's SMTP server.
type smtpSender struct {
	Mail
	tokens oauth2.TokenSource // caches the access token; nil without OAuth
}

func newSMTPSender(m Mail) smtpSender {
	if m.OAuth == (MailOAuth{}) {
		return smtpSender{Mail: m}
	}
	credentials := clientcredentials.Config{
		ClientID:     m.OAuth.ClientID,
		ClientSecret: m.OAuth.ClientSecret,
		TokenURL:     m.OAuth.TokenURL,
		Scopes:       []string{cmp.Or(m.OAuth.Scope, "https://outlook.office365.com/.default")},
		AuthStyle:    oauth2.AuthStyleInParams,
	}
	return smtpSender{Mail: m, tokens: credentials.TokenSource(context.WithValue(context.Background(), oauth2.HTTPClient, httpClient))}
}

// An email is a plain-text message. id is the local part of its Message-ID.
type email struct{ id, to, subject, text string }

// errRecipientRejected means that the recipient's address or mailbox is at fault, so a retry cannot help.
var errRecipientRejected = errors.New("the SMTP server rejected the recipient")

// senderFault matches a reply that blames the sender's address, limits, or permission to relay. See RFC 3463.
var senderFault = regexp.MustCompile(`(?i)\b5\.([357]\.\d+|1\.[78]|4\.5)\b|relay|authenticat|sender|from address`)

// An smtpRefusal is the server's refusal of an email. Its text omits the reply, which may contain the recipient's address.
type smtpRefusal struct {
	reply *mail.SendError
	to    string
}

func (r smtpRefusal) Error() string {
	return strings.TrimSpace(fmt.Sprintf("%s: SMTP status %d %s", r.reply.Reason, r.reply.ErrorCode(), r.reply.EnhancedStatusCode()))
}

// Is matches errRecipientRejected. Servers also report the sender's faults in their reply to RCPT TO.
func (r smtpRefusal) Is(target error) bool {
	const mailboxUnavailable, transactionFailed = 550, 554
	code := r.reply.ErrorCode()
	isPermanent := r.reply.Reason == mail.ErrSMTPRcptTo && code >= mailboxUnavailable && code <= transactionFailed
	return target == errRecipientRejected && isPermanent && !senderFault.MatchString(strings.ReplaceAll(r.reply.Error(), r.to, ""))
}

// send sends an email. Its errors omit the SMTP server's response text, which may contain the recipient's
// address.
func (m smtpSender) send(ctx context.Context, e email, domain string) error {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if errors.Join(msg.From(m.From), msg.To(e.to)) != nil {
		return errEmailUndeliverable
	}
	msg.Subject(e.subject)
	msg.SetMessageIDWithValue(e.id + "@" + domain)
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, e.text+"\n")
	client, err := m.client(ctx, domain)
	if err == nil {
		err = client.DialWithContext(ctx)
	}
	if err != nil {
		return err
	}
	err = client.Send(msg)
	_ = client.Close() // A failed Close does not affect delivery, and ctx closes the connection anyway.
	refused, said := errors.AsType[*mail.SendError](err)
	switch {
	case err == nil || msg.IsDelivered():
		return nil
	case said:
		return smtpRefusal{reply: refused, to: e.to}
	}
	return errors.New("the SMTP server did not accept the email")
}

// Check connects and authenticates to the SMTP server as domain. If to is not empty, it also sends a test email.
// Its error quotes the server, so do not log it.
func (m Mail) Check(ctx context.Context, domain, to string) error {
	sender := newSMTPSender(m)
	if to != "" {
		err := sender.send(ctx, email{id: rand.Text(), to: to, subject: "Test email from " + domain, text: "Kith can send email from this server."}, domain)
		if refusal, ok := errors.AsType[smtpRefusal](err); ok {
			return refusal.reply
		}
		return err
	}
	client, err := sender.client(ctx, domain)
	if err != nil {
		return err
	}
	if err := client.DialWithContext(ctx); err != nil {
		return err
	}
	return client.Close()
}

// client returns an SMTP client whose connection is closed when ctx ends, even if the server hangs.
func (m smtpSender) client(ctx context.Context, domain string) (*mail.Client, error) {
	const tlsPort = 465
	host, port, err := m.address()
	if err != nil {
		return nil, err
	}
	options := []mail.Option{
		mail.WithPort(port),
		mail.WithHELO(domain),
		mail.WithDialContextFunc(func(_ context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			context.AfterFunc(ctx, func() { _ = c.Close() }) // The connection may already be closed.
			if port == tlsPort {
				return tls.Client(c, &tls.Config{ServerName: host}), nil
			}
			return c, nil
		}),
	}
	switch {
	case port == tlsPort:
		options = append(options, mail.WithTLSPolicy(mail.NoTLS)) // The dialer already uses TLS.
	case ratelimit.IsLoopback(host): // Loopback traffic cannot be intercepted, and certificates do not cover it.
		options = append(options, mail.WithTLSPolicy(mail.TLSOpportunistic), mail.WithTLSConfig(&tls.Config{InsecureSkipVerify: true}))
	}
	switch {
	case m.tokens != nil:
		token, err := m.tokens.Token()
		if err != nil {
			return nil, fmt.Errorf("get an access token for SMTP: %w", tokenError(err))
		}
		options = append(options, mail.WithSMTPAuthCustom(smtp.XOAuth2Auth(m.User, token.AccessToken)))
	case m.User != "":
		options = append(options, mail.WithSMTPAuthCustom(&smtpAuth{Mail: m.Mail}))
	}
	return mail.NewClient(host, options...)
}

// smtpAuth authenticates with PLAIN or LOGIN, whichever the server offers. The library negotiates
// this only on connections that it has encrypted itself.
type smtpAuth struct {
	Mail
	smtp.Auth
}

func (l *smtpAuth) Start(server *smtp.ServerInfo) (string, []byte, error) {
	local := ratelimit.IsLoopback(server.Name)
	l.Auth = smtp.LoginAuth(l.User, l.Password, server.Name, local)
	if slices.Contains(server.Auth, "PLAIN") {
		l.Auth = smtp.PlainAuth("", l.User, l.Password, server.Name, local)
	}
	return l.Auth.Start(server)
}
