package intrusion

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// A fixture is a Detector with a fake clock. Tenant 1 has intrusion detection, and tenant 2 does not.
type fixture struct {
	*Detector
	now     time.Time
	log     bytes.Buffer
	metrics *prometheus.Registry
}

func newFixture(t *testing.T) *fixture {
	on, _ := policy.Profile("kaliu")
	off, _ := policy.Profile("standard")
	tenants := new(tenancy.Registry)
	tenants.Update([]*tenancy.Tenant{{Name: "on", Number: 1, Policy: &on}, {Name: "off", Number: 2, Policy: &off}}, nil)
	fx := &fixture{now: time.Unix(1e9, 0), metrics: prometheus.NewRegistry()}
	fx.Detector = New(Deps{
		Tenants: tenants, Path: filepath.Join(t.TempDir(), "networks"), Now: func() time.Time { return fx.now },
		Log: slog.New(slog.NewTextHandler(&fx.log, nil)), Metrics: fx.metrics,
	})
	return fx
}

func (fx *fixture) wantLogged(t *testing.T, text string, want int) {
	t.Helper()
	if got := strings.Count(fx.log.String(), text); got != want {
		t.Errorf("%q was logged %d times, want %d", text, got, want)
	}
}

func TestRecord_IgnoresTenantWithoutDetection(t *testing.T) {
	fx := newFixture(t)
	fx.Record(Event{Kind: TokenReused, Tenant: 2})
	fx.KeyUsed(2, &pb.ServerKey{}, netip.MustParseAddr("192.0.2.1"), false)
	if metrics, _ := fx.metrics.Gather(); len(metrics) > 0 || fx.log.Len() > 0 || len(fx.Alerts()) > 0 {
		t.Errorf("metrics %v, log %q and alerts %v, want none", metrics, &fx.log, fx.Alerts())
	}
}

func TestRecord_AlertsAboveThresholdForAnHour(t *testing.T) {
	fx := newFixture(t)
	for range 300 {
		fx.now = fx.now.Add(time.Minute)
		fx.Record(Event{Kind: PasswordFailed, Tenant: 1})
	}
	fx.wantLogged(t, "event=alert", 0)
	fx.now = fx.now.Add(time.Hour)
	fx.log.Reset()
	for range 2 * logRate.Burst {
		fx.Record(Event{Kind: PasswordFailed, Tenant: 1})
	}
	fx.wantLogged(t, "event=alert", 1)
	fx.wantLogged(t, "event=password_failed", logRate.Burst)
	for _, want := range []int{1, 0} {
		fx.now = fx.now.Add(alertTTL / 2)
		if got := len(fx.Alerts()); got != want {
			t.Errorf("%d alerts, want %d", got, want)
		}
	}
}

func TestRecord_CountsStaffReadsPerActor(t *testing.T) {
	fx := newFixture(t)
	for i := range 400 {
		fx.Record(Event{Kind: StaffRead, Tenant: 1, Actor: fmt.Sprint("user ", i%2)})
	}
	fx.wantLogged(t, "event=alert", 0)
	fx.Record(Event{Kind: StaffRead, Tenant: 1, Actor: "user 1"})
	fx.wantLogged(t, `alert=mass_staff_read tenant=on actor="user 1"`, 1)
}

func TestKeyUsed_ReportsEachFurtherNetworkOnce(t *testing.T) {
	fx := newFixture(t)
	hash := sha256.Sum256(nil)
	open := &pb.ServerKey{Name: "open", Hash: hash[:]}
	restricted := &pb.ServerKey{Name: "restricted", Hash: make([]byte, sha256.Size), Networks: []string{"0.0.0.0/0"}}
	for _, address := range []string{"192.0.2.1", "::ffff:192.0.2.2", "2001:db8:1:1::1", "2001:db8:1:2::1", "192.0.2.1", "203.0.113.1"} {
		fx.KeyUsed(1, open, netip.MustParseAddr(address), true)
		fx.KeyUsed(1, restricted, netip.MustParseAddr(address), true)
	}
	fx.wantLogged(t, "event=key_new_network", 2)
	fx.wantLogged(t, "restricted", 0)
}

func TestKeyNetworks_ForgetOldestEntries(t *testing.T) {
	fx := newFixture(t)
	use := func(key, network int) bool {
		hash := sha256.Sum256(fmt.Append(nil, key))
		fx.now = fx.now.Add(time.Second)
		return fx.networks.add(hash[:], networkOf(netip.AddrFrom4([4]byte{10, 0, byte(network), 1})), fx.now)
	}
	for key := range maxKeys + 1 {
		use(key, 0)
	}
	for network := range maxKeyNetworks + 1 {
		use(1, network)
	}
	if !use(1, 0) || use(0, 1) || len(fx.networks.keys) != maxKeys {
		t.Errorf("an old network or key is still known, among %d keys", len(fx.networks.keys))
	}
}
