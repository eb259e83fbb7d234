package files

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/legal/processors"
)

const (
	// maxScans limits concurrent requests to one tenant's scanner.
	maxScans = 8
	// maxWaitingScans limits the files that wait for one scanner. Further files are retried later.
	maxWaitingScans = 1024
	// scanTimeout limits one scan request. A scanner that needs longer should return an empty response,
	// which is retried later.
	scanTimeout = 10 * time.Second
)

// scanner is a tenant's Scanner with its runtime state.
type scanner struct {
	Scanner
	tenant string
	number entity.Tenant
	queue  *limiter.Queue
	down   atomic.Bool
}

func (s *Service) newScanner(t *tenancy.Tenant, old *scanner) *scanner {
	if old != nil && old.Scanner == s.Scanner(t) {
		return old
	}
	queue := limiter.NewTenantQueue(limiter.Config{Capacity: maxWaitingScans}, maxScans)
	return &scanner{Scanner: s.Scanner(t), tenant: t.Name, number: t.Number, queue: queue}
}

// scanRequest is the request body sent to a scanner, in the Standard Webhooks format.
type scanRequest struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      scanData  `json:"data"`
}

type scanData struct {
	Tenant string `json:"tenant"`
	UserID string `json:"user_id"`
	Ref    string `json:"ref"`
	Name   string `json:"name"`
	Mime   string `json:"mime"`
	Bytes  uint64 `json:"bytes"`
	URL    string `json:"url"`
}

// scan submits a quarantined file to the tenant's scanner and records the result. If there is no verdict,
// the owner's entity schedules a retry.
func (s *Service) scan(e entity.JournalEntry) error {
	waits, err := await[*pb.UnscannedResponse](s, s.callFor(e, "Files.Unscanned", &pb.UnscannedRequest{Seq: e.Seq}))
	if err != nil || waits.File == nil {
		return err
	}
	sc := s.scanners.Of(s.Tenants.Get(e.Ref.Tenant))
	f := waits.File
	owner := entity.Caller{Tenant: e.Ref.Tenant, User: waits.UserId, Number: e.Ref.ID}
	if sc == nil {
		return nil // The tenant has been removed.
	}
	release, err := sc.queue.Acquire(s.group.Context(), limiter.Party{Account: owner.Number})
	if err != nil {
		_, err = await[*pb.RecordScanResponse](s, s.callFor(e, "Files.RecordScan", &pb.RecordScanRequest{Ref: f.Ref, Undecided: true}))
		return err
	}
	refused, err := s.verdict(sc, scanRequest{"file.scan", time.UnixMilli(f.At).UTC(), scanData{
		Tenant: sc.tenant, UserID: owner.User, Ref: f.Ref, Name: f.Name, Mime: f.Mime, Bytes: f.Bytes, URL: s.link(owner, f.Ref),
	}})
	release()
	judged := &pb.RecordScanRequest{Ref: f.Ref, Undecided: refused == nil, Refused: refused != nil && *refused}
	switch wasDown := sc.down.Swap(err != nil); {
	case s.group.Context().Err() != nil:
		return entity.ErrServerStopping
	case err != nil:
		s.metrics.count(scannerDown)
		if !wasDown {
			s.Log.Warn("file scanner failed; new files stay quarantined", "tenant", sc.tenant, "error", err)
		}
	case judged.Refused:
		s.metrics.count(scanRefused)
	}
	_, err = await[*pb.RecordScanResponse](s, s.callFor(e, "Files.RecordScan", judged))
	return err
}

// verdict calls the scanner. refused is nil if the scanner has not decided yet.
func (s *Service) verdict(sc *scanner, req scanRequest) (refused *bool, err error) {
	if err := processors.Scanner.Admit(req.Data); err != nil {
		return nil, err
	}
	body, err := json.Marshal(req)
	if err != nil {
		return nil, err
	}
	release, err := s.Pool.Acquire(limiter.Party{Tenant: sc.number})
	if err != nil {
		return nil, err
	}
	defer release()
	ctx, cancel := context.WithTimeout(s.group.Context(), scanTimeout)
	defer cancel()
	answer, err := s.Post(ctx, sc.webhook(), req.Data.Ref, body)
	if err != nil || len(answer) == 0 {
		return nil, err
	}
	var verdict struct{ Refused *bool }
	if json.Unmarshal(answer, &verdict) != nil || verdict.Refused == nil {
		return nil, errors.New(`scanner response must be empty, {"refused": true} or {"refused": false}`)
	}
	return verdict.Refused, nil
}
