package files

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/media"
	"kith/storage/objects"
)

func newService(t *testing.T, transfers int) *Service {
	s, err := New(Deps{Dir: t.TempDir(), MaxTransfers: transfers, Metrics: prometheus.NewRegistry()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	return s
}

// The cleaner has one queue, so nobody may have more than one file in it.
func TestCleaner_UsersTakeTurns(t *testing.T) {
	s := newService(t, 100)
	turn := func(ctx context.Context, user uint64) (func(), error) {
		ut, _, err := s.transfers.begin(entity.Caller{User: "somebody", Number: user})
		if err != nil {
			t.Fatal(err)
		}
		return ut.acquireCleaner(ctx)
	}
	end, _ := turn(t.Context(), 1)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for range 20 { // A select would choose at random if the turn were free.
		if _, err := turn(over, 1); !errors.Is(err, context.Canceled) {
			t.Fatalf("a second file of one person gets %v, want to wait", err)
		}
	}
	if _, err := turn(t.Context(), 2); err != nil {
		t.Errorf("another person gets %v", err)
	}
	end()
	if _, err := turn(t.Context(), 1); err != nil {
		t.Errorf("the next file gets %v", err)
	}
}

func TestTransfers_FewUsersCannotTakeAll(t *testing.T) {
	s := newService(t, 64)
	for user := range uint64(8) {
		for range 100 {
			_, _, _ = s.transfers.begin(entity.Caller{User: "somebody", Number: user}) // Most are refused.
		}
	}
	if _, _, err := s.transfers.begin(entity.Caller{User: "somebody", Number: 9}); err != nil {
		t.Errorf("somebody else gets %v", err)
	}
}

// Addresses cost nothing, so the share of each does not protect anybody.
func TestTransfers_VisitorsCannotStarveUsers(t *testing.T) {
	s := newService(t, 512)
	var ends []func()
	for address := range uint64(300) {
		for range 40 {
			if _, end, err := s.transfers.begin(entity.Caller{Number: 100 + address}); err == nil {
				ends = append(ends, end)
			}
		}
	}
	for i := range maxUserTransfers {
		if _, _, err := s.transfers.begin(entity.Caller{User: "ann", Number: 1}); err != nil {
			t.Fatalf("transfer %d of a person gets %v", i+1, err)
		}
	}
	ends[0]()
	if _, _, err := s.transfers.begin(entity.Caller{Number: 99}); err != nil {
		t.Errorf("a visitor gets %v after another one has ended", err)
	}
}

func uploadOf(t *testing.T, s *Service, user uint64) *upload {
	u := &upload{Service: s, who: entity.Caller{User: "somebody", Number: user}}
	var err error
	if u.owner, _, err = s.transfers.begin(u.who); err != nil {
		t.Fatal(err)
	}
	return u
}

func TestCleaner_ThrottlesUserWhoDelaysOthers(t *testing.T) {
	u := uploadOf(t, newService(t, 100), 1)
	for range 70 { // Short times add up.
		u.transfers.chargeDelay(u.who, 100*time.Millisecond)
	}
	for _, kind := range []media.Kind{media.Image, media.Video, media.Sound} {
		if _, err := u.cleanInTurn(kind, nil); !errors.Is(err, media.ErrBusy) {
			t.Errorf("they get %v for a file of kind %v, want to try again", err, kind)
		}
	}
	if !u.transfers.chargeDelay(entity.Caller{Number: 2}, 0) {
		t.Error("somebody else waits, too")
	}
}

func TestCleaner_ChargesVideoTimeToOwner(t *testing.T) {
	u := uploadOf(t, newService(t, 100), 1)
	path := filepath.Join(t.TempDir(), "video")
	video := "\x00\x00\x00\x10ftypisom\x00\x00\x00\x00" + strings.Repeat("\x00\x00\x00\x08free", 1<<20)
	err := os.WriteFile(path, []byte(video), 0o600)
	if err == nil {
		u.file, err = objects.OpenDraft(path, nil, int64(len(video)))
	}
	if err != nil {
		t.Fatal(err)
	}
	defer u.file.Close()
	u.transfers.chargeDelay(u.who, 5900*time.Millisecond)
	for range 100 {
		if _, err := u.cleanInTurn(media.Video, &pb.FileMetadata{}); errors.Is(err, media.ErrBusy) {
			return
		}
	}
	t.Error("a hundred videos with a million boxes each were looked at")
}
