package signin

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/legal/processors"
	"kith.example/internal/workgroup"
)

// MailerName is the name of the Mailer's journal consumer.
const MailerName = "email"

const (
	// maxNoticeConnections limits a tenant's SMTP connections for notices. Sign-in codes have their own limit.
	maxNoticeConnections = 4
	// maxQueuedNotices limits a tenant's emails that wait for a connection. The host retries the rest later.
	maxQueuedNotices = 1024
	// noticeTimeout limits one attempt to send an email.
	noticeTimeout = 30 * time.Second
	// mailerGrace lets running attempts record their results at shutdown, which avoids duplicates.
	mailerGrace = 2 * time.Second
)

var errMailerStopped = errors.New("the server is shutting down")

// A Mailer emails security notices to users' stored addresses. It is a journal consumer, so the host retries a
// failed attempt with backoff, also after a restart.
type Mailer struct {
	group   *workgroup.Group
	queues  *tenancy.Slot[mailQueue]
	service *Service         // set by Serve
	node    invoke.Submitter // set by Serve
}

// A mailQueue limits one tenant's concurrent emails.
type mailQueue struct {
	connections *limiter.Queue
	failing     atomic.Bool // the last attempt failed; an outage is logged only once
}

// NewMailer returns a Mailer that holds events until Serve is called.
func NewMailer(log *slog.Logger) *Mailer {
	return &Mailer{group: workgroup.New(log), queues: tenancy.NewSlot(func(_ *tenancy.Tenant, old *mailQueue) *mailQueue {
		if old != nil {
			return old
		}
		return &mailQueue{connections: limiter.NewTenantQueue(limiter.Config{Capacity: maxQueuedNotices}, maxNoticeConnections)}
	})}
}

// Serve starts sending with the settings and keys of s.
func (m *Mailer) Serve(s *Service, node invoke.Submitter) {
	m.service = s
	m.node = node
	m.group.MarkReady()
}

// Stop waits for running attempts. Unsent emails are retried after a restart.
func (m *Mailer) Stop(ctx context.Context) { m.group.Stop(ctx, mailerGrace) }

// Wants implements host.Consumer.
func (m *Mailer) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (m *Mailer) Handle(e entity.JournalEntry, done func(error)) {
	m.group.GoTry(func() error { return m.enqueue(e) }, done, errMailerStopped)
}

// enqueue waits for one of the tenant's connections, and makes one attempt.
func (m *Mailer) enqueue(e entity.JournalEntry) error {
	if !m.group.WaitReady() {
		return errMailerStopped
	}
	t := m.service.Tenants.Get(e.Ref.Tenant)
	if t == nil {
		return nil
	}
	q := m.queues.Of(t)
	release, err := q.connections.Acquire(m.group.Context(), limiter.Party{Account: e.Ref.ID})
	if err != nil {
		return err
	}
	defer release()
	err = m.attempt(e)
	if wasFailing := q.failing.Swap(err != nil); err != nil && !wasFailing {
		m.service.Log.Warn("security notice was not emailed; retrying", "tenant", t.Name, "error", err)
	}
	return err
}

func (m *Mailer) attempt(e entity.JournalEntry) error {
	ctx, cancel := context.WithTimeout(m.group.GraceContext(), noticeTimeout)
	defer cancel()
	s := m.service
	server := entity.Caller{Tenant: e.Ref.Tenant}
	pending, err := invoke.Call[*pb.PendingEmailResponse](ctx, m.node, s.Registry, server, &pb.PendingEmailRequest{User: e.Ref.ID, Seq: e.Seq})
	if err != nil || pending.Notice == nil {
		return err
	}
	sent, err := s.sendNotice(ctx, e.Ref, pending)
	if err != nil {
		return err
	}
	_, err = invoke.Call[*pb.ServiceMessageAck](ctx, m.node, s.Registry, server, &pb.FinishEmailRequest{User: e.Ref.ID, Id: pending.Notice.Id, Sent: sent})
	return err
}

// sendNotice emails a notice. It returns false without an error if a retry cannot help.
func (s *Service) sendNotice(ctx context.Context, user entity.Ref, pending *pb.PendingEmailResponse) (sent bool, err error) {
	t := s.tenants.Of(s.Tenants.Get(user.Tenant))
	to := s.DecryptEmail(user.Tenant, pending.EncryptedAddress)
	if t == nil || t.Mail.Server == "" || to == "" {
		return false, nil
	}
	notice := pending.Notice
	if err := processors.Mail.Admit(map[string]string{"to": to, "notice": notice.Text}); err != nil {
		return false, err
	}
	release, err := s.Pool.Acquire(limiter.Party{Tenant: user.Tenant})
	if err != nil {
		return false, err
	}
	defer release()
	host := (&request{Service: s, tenant: t}).host()
	title, body, _ := strings.Cut(notice.Text, "\n")
	id := t.emails.mac("message id", fmt.Append(nil, user.ID, notice.Id, notice.At)) // Stable, so that mailboxes can drop duplicates.
	err = t.smtp.send(ctx, email{id: hex.EncodeToString(id[:16]), to: to, subject: title + " (" + host + ")", text: strings.TrimSpace(body)}, host)
	if errors.Is(err, errRecipientRejected) || errors.Is(err, errEmailUndeliverable) {
		return false, nil
	}
	return err == nil, err
}
