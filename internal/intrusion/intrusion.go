// Package intrusion logs and counts security events, and raises an alert when they suggest an attack.
//
// Each node evaluates the events that it sees, in memory. The console and the Prometheus rules in
// internal/monitor/alerts.yml report the same alerts, so the thresholds exist only here.
// Stored events would let every failed sign-in write to one hot entity. Thresholds are counts, because an attacker
// could improve a ratio of failed to successful sign-ins with their own account.
package intrusion

import (
	"context"
	"log/slog"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/ratelimit"
)

// Enabled turns intrusion detection on for a tenant.
var Enabled = policy.NewBool("intrusion_detection", false, policy.Setting[bool]{
	Profiles: map[string]bool{"kaliu": true},
	About:    "logs security events, and raises alerts for credential stuffing, token reuse, mass data access and leaked server keys."})

// A Kind is the type of a security event. Its value appears in logs and metrics.
type Kind string

// The kinds of events. docs/monitor.md describes them.
const (
	SignedIn       Kind = "signed_in"
	PasswordFailed Kind = "password_failed"
	CodeFailed     Kind = "code_failed"
	TokenReused    Kind = "token_reused"
	Exported       Kind = "data_exported"
	StaffRead      Kind = "staff_read"
	StaffAction    Kind = "staff_action"
	KeyNewNetwork  Kind = "key_new_network"
	KeyDenied      Kind = "key_denied"
)

var kinds = []Kind{SignedIn, PasswordFailed, CodeFailed, TokenReused, Exported, StaffRead, StaffAction, KeyNewNetwork, KeyDenied}

// logRate limits the log lines for each kind of event in a tenant, so that an attack cannot fill the disk. Events
// above it are still counted and evaluated.
var logRate = ratelimit.Rate{Each: 10 * time.Millisecond, Burst: 1000}

// An Event is something that matters to security. It has no field for content, a credential or a location.
type Event struct {
	Kind   Kind
	Tenant entity.Tenant
	User   uint64     // the number of the affected user, or 0; a user ID could be a phone number
	Actor  string     // such as "u:17", "key shop" or "operator root"; empty for a client that is not signed in
	Action string     // the action in the audit log, such as "case.read"
	From   netip.Addr // the client's address, if known; only a keyed hash of its network is logged
}

// UserLabel returns the name of a user number in events, such as "u:17". The console finds users by it.
func UserLabel(number uint64) string { return "u:" + strconv.FormatUint(number, 10) }

// Deps are the dependencies of a Detector.
type Deps struct {
	Tenants *tenancy.Registry
	Secret  entity.Secret // keys the hashes of networks, which are therefore equal on all nodes
	Path    string        // the file that stores the networks of server keys
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// A Detector evaluates the security events of all tenants. It is safe for concurrent use.
type Detector struct {
	deps     Deps
	events   *prometheus.CounterVec
	raisedAt *prometheus.GaugeVec
	logged   ratelimit.Buckets[subject]
	allowed  ratelimit.Buckets[subject] // an empty bucket raises an alert
	networks *keyNetworks

	mu     sync.Mutex // guards alerts
	alerts map[alertKey]Alert
}

// A subject identifies a token bucket.
type subject struct {
	tenant entity.Tenant
	kind   Kind
	actor  string
}

// New returns a Detector. Call Run to save the networks that it learns.
func New(deps Deps) *Detector {
	metrics := promauto.With(deps.Metrics)
	return &Detector{
		deps: deps,
		events: metrics.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_security_events_total",
			Help: "Security events by kind, in tenants with intrusion_detection.",
		}, []string{"tenant", "event"}),
		raisedAt: metrics.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_security_alert_timestamp_seconds",
			Help: "Unix time at which a security alert was last raised, or 0.",
		}, []string{"tenant", "alert"}),
		logged:   ratelimit.NewBuckets[subject](),
		allowed:  ratelimit.NewBuckets[subject](),
		networks: loadKeyNetworks(deps.Path, deps.Log),
		alerts:   map[alertKey]Alert{},
	}
}

// Run creates the metrics of the current tenants, and then saves new networks of server keys until stop is closed.
func (d *Detector) Run(stop <-chan struct{}) {
	for _, t := range d.deps.Tenants.All() {
		if d.Watches(t.Number) {
			d.initMetrics(t.Label())
		}
	}
	d.networks.saveChanges(stop)
}

// initMetrics starts a tenant's series at zero, so that Prometheus sees their first increase.
func (d *Detector) initMetrics(tenant string) {
	for _, kind := range kinds {
		d.events.WithLabelValues(tenant, string(kind))
	}
	for _, r := range rules {
		d.raisedAt.WithLabelValues(tenant, r.name)
	}
}

// Watches reports whether a tenant has intrusion detection. A nil Detector watches none.
func (d *Detector) Watches(tenant entity.Tenant) bool { return d.watched(tenant) != nil }

func (d *Detector) watched(tenant entity.Tenant) *tenancy.Tenant {
	if d == nil {
		return nil
	}
	t := d.deps.Tenants.Get(tenant)
	if t == nil || t.Policy == nil || !Enabled.Of(t.Policy) {
		return nil
	}
	return t
}

// Record logs, counts and evaluates e. It does nothing unless the tenant has intrusion detection.
func (d *Detector) Record(e Event) {
	t := d.watched(e.Tenant)
	if t == nil {
		return
	}
	now := d.deps.Now()
	d.events.WithLabelValues(t.Label(), string(e.Kind)).Inc()
	if d.logged.Take(subject{tenant: e.Tenant, kind: e.Kind}, logRate, now) == 0 {
		d.log(slog.LevelInfo, t, e, slog.String("event", string(e.Kind)))
	}
	d.evaluate(t, e, now)
}

// log writes one line of the stream. All lines have the same message, so that a log shipper can select them.
func (d *Detector) log(level slog.Level, t *tenancy.Tenant, e Event, attrs ...slog.Attr) {
	attrs = append(attrs, slog.String("tenant", t.Name))
	if e.User != 0 {
		attrs = append(attrs, slog.String("user", UserLabel(e.User)))
	}
	if e.Actor != "" {
		attrs = append(attrs, slog.String("actor", e.Actor))
	}
	if e.Action != "" {
		attrs = append(attrs, slog.String("action", e.Action))
	}
	if e.From.IsValid() {
		hash := d.deps.Secret.HashedName(e.Tenant, "security event source", networkOf(e.From).String())
		attrs = append(attrs, slog.String("network", hash[1:1+networkDigits]))
	}
	d.deps.Log.LogAttrs(context.Background(), level, "security event", attrs...)
}

// networkDigits is the length of a network's hash in the log, in hexadecimal digits.
const networkDigits = 12

// networkOf returns the IPv4 /24 or IPv6 /48 network of a valid address.
func networkOf(address netip.Addr) netip.Prefix {
	address = address.Unmap()
	bits := 24
	if address.Is6() {
		bits = 48
	}
	return netip.PrefixFrom(address, bits).Masked()
}
