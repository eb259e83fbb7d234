package files

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/legal/processors"
)

const (
	// MaxScans bounds the questions to one tenant's scanner at a time.
	MaxScans = 8
	// scanTimeout bounds one of them. A scanner that needs longer answers without a verdict.
	scanTimeout = 10 * time.Second
)

// A scanner is a Scanner at work.
type scanner struct {
	Scanner
	tenant string
	slots  chan struct{}
	down   atomic.Bool
}

// A scanRequest is what a scanner gets, in the format of Standard Webhooks.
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

// scan asks the tenant's scanner about a file. Without a verdict, the owner's entity has it asked again later.
func (s *Service) scan(e entity.JournalEntry) error {
	waits, err := await[*pb.UnscannedResponse](s, s.callFor(e, "Files.Unscanned", &pb.UnscannedRequest{Seq: e.Seq}))
	if err != nil || waits.File == nil {
		return err
	}
	sc, f, owner := s.scanners[e.Ref.Tenant], waits.File, entity.Caller{Tenant: e.Ref.Tenant, User: waits.UserId, Number: e.Ref.ID}
	sc.slots <- struct{}{}
	refused, err := s.verdict(sc, scanRequest{"file.scan", time.UnixMilli(f.At).UTC(), scanData{
		Tenant: sc.tenant, UserID: owner.User, Ref: f.Ref, Name: f.Name, Mime: f.Mime, Bytes: f.Bytes, URL: s.link(owner, f.Ref),
	}})
	<-sc.slots
	judged := &pb.RecordScanRequest{Ref: f.Ref, Undecided: refused == nil, Refused: refused != nil && *refused}
	switch wasDown := sc.down.Swap(err != nil); {
	case s.group.Context().Err() != nil:
		return errStopping
	case err != nil:
		if s.metrics.count(scannerDown); !wasDown {
			s.Log.Warn("a scanner fails; new files are held back", "tenant", sc.tenant, "error", err)
		}
	case judged.Refused:
		s.metrics.count(scanRefused)
	}
	_, err = await[*pb.RecordScanResponse](s, s.callFor(e, "Files.RecordScan", judged))
	return err
}

// verdict returns nil if the scanner does not know yet.
func (s *Service) verdict(sc *scanner, req scanRequest) (refused *bool, err error) {
	if err := processors.Scanner.Admit(req.Data); err != nil {
		return nil, err
	}
	body, err := json.Marshal(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.group.Context(), scanTimeout)
	defer cancel()
	answer, err := s.Post(ctx, sc.webhook(), req.Data.Ref, body)
	if err != nil || len(answer) == 0 {
		return nil, err
	}
	var verdict struct{ Refused *bool }
	if json.Unmarshal(answer, &verdict) != nil || verdict.Refused == nil {
		return nil, errors.New(`its answer is not empty, {"refused": true} or {"refused": false}`)
	}
	return verdict.Refused, nil
}
