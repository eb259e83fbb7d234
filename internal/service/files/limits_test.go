package files

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/media"
	"kith.example/storage/objects"
)

func newService(t *testing.T, transfers int) *Service {
	s, err := New(Deps{Dir: t.TempDir(), MaxTransfers: transfers, Metrics: prometheus.NewRegistry()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	return s
}

func TestTransfers_OneAccountLeavesSlotsForOthers(t *testing.T) {
	s := newService(t, 64)
	eve := entity.UserCaller(1, "eve", "phone")
	for i := range 1000 { // Most of these requests are rejected.
		_, _ = s.beginTransfer(limiter.PartyOf(eve))
		_, _ = s.beginLinkDownload(eve, fmt.Sprint("file", i))
	}
	if _, err := s.beginTransfer(limiter.PartyOf(eve)); !errors.Is(err, errTooManyTransfers) {
		t.Errorf("the account gets %v, want %v", err, errTooManyTransfers)
	}
	for range 4 {
		if _, err := s.beginTransfer(limiter.PartyOf(entity.UserCaller(1, "ann", "phone"))); err != nil {
			t.Errorf("another account gets %v", err)
		}
	}
}

func TestPace_EndsSlowTransfers(t *testing.T) {
	for _, c := range []struct {
		name           string
		slots          int // the slots in use, out of 4
		bytesPerSecond int
		wantEnded      bool
	}{
		{"a trickle", 1, 100, true},
		{"a slow network", 1, 8 << 10, false},
		{"a slow network while slots are short", 3, 8 << 10, true},
		{"an ordinary network while slots are short", 3, 32 << 10, false},
	} {
		p := speedCheck{transfers: limiter.NewTenantPool(limiter.Config{Capacity: 4}), maxStall: stallTimeout}
		if _, err := p.transfers.Take(limiter.Party{}, int64(c.slots)); err != nil {
			t.Fatal(err)
		}
		p.record(100<<20, time.Second) // A fast start does not make up for a slow transfer later.
		for range 90 {
			p.record(c.bytesPerSecond, time.Second)
		}
		now := time.Now()
		if ended := !p.deadline(now).After(now); ended != c.wantEnded {
			t.Errorf("%s: ended = %t, want %t", c.name, ended, c.wantEnded)
		}
	}
}

func uploadOf(s *Service, user uint64) *upload {
	return &upload{Service: s, who: entity.Caller{User: "somebody", Number: user}}
}

func TestCleaner_ThrottlesUserWhoDelaysOthers(t *testing.T) {
	u := uploadOf(newService(t, 100), 1)
	for range 70 { // Short delays accumulate.
		u.chargeDelay(u.who, 100*time.Millisecond)
	}
	for _, kind := range []media.Kind{media.Image, media.Video, media.Sound} {
		if _, err := u.cleanMedia(kind, nil); !errors.Is(err, limiter.ErrShareExceeded) {
			t.Errorf("they get %v for a file of kind %v, want to try again", err, kind)
		}
	}
	if !u.chargeDelay(entity.Caller{Number: 2}, 0) {
		t.Error("somebody else waits, too")
	}
}

func TestCleaner_ChargesVideoTimeToOwner(t *testing.T) {
	u := uploadOf(newService(t, 100), 1)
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
	u.chargeDelay(u.who, 5900*time.Millisecond)
	for range 100 {
		if _, err := u.cleanMedia(media.Video, &pb.FileMetadata{}); errors.Is(err, limiter.ErrShareExceeded) {
			return
		}
	}
	t.Error("a hundred videos with a million boxes each were looked at")
}
