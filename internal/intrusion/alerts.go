package intrusion

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/ratelimit"
)

const (
	// alertTTL is how long an alert stays active after its last event. alerts.yml has the same value.
	alertTTL = time.Hour
	// maxThreshold keeps a threshold's refill interval above a millisecond.
	maxThreshold = 1_000_000
)

func newThreshold(name string, perHour int, unit, about string) *policy.Int {
	return new(policy.NewInt(name, perHour, policy.Setting[int]{Unit: unit, Min: 0, Max: maxThreshold,
		About: about + " Above it, intrusion_detection raises an alert."}))
}

// A rule raises an alert when events exceed an hourly threshold.
type rule struct {
	name          string // in logs and metrics
	kinds         []Kind
	threshold     *policy.Int // nil if every event raises the alert
	perActor      bool        // whether each actor has their own threshold
	title, advice string
}

var rules = []*rule{
	{
		name:      "credential_stuffing",
		kinds:     []Kind{PasswordFailed},
		threshold: newThreshold("alert_failed_passwords", 100, "attempts", "is the usual maximum of wrong passwords per hour on one node."),
		title:     "Possible credential stuffing",
		advice:    "Many sign-ins failed with a wrong password. Check the log for successful sign-ins from the same networks.",
	},
	{
		name:      "token_reuse",
		kinds:     []Kind{TokenReused},
		threshold: newThreshold("alert_reused_tokens", 0, "tokens", "is the usual maximum of reused refresh tokens per hour on one node."),
		title:     "A refresh token was reused",
		advice:    "The token may have been stolen, so its device was signed out. Check the log for other affected users.",
	},
	{
		name:      "mass_export",
		kinds:     []Kind{Exported},
		threshold: newThreshold("alert_exports", 20, "exports", "is the usual maximum of data exports per hour on one node."),
		title:     "Unusually many data exports",
		advice:    "Check the log for who downloaded them.",
	},
	{
		name:      "mass_staff_read",
		kinds:     []Kind{StaffRead},
		threshold: newThreshold("alert_staff_reads", 200, "reads", "is the usual maximum of cases and user records that one person or key reads per hour."),
		perActor:  true,
		title:     "Unusually many staff reads",
		advice:    "One person or server key read many cases or user records. Check the audit log.",
	},
	{
		name:   "key_new_network",
		kinds:  []Kind{KeyNewNetwork, KeyDenied},
		title:  "A server key was used from a new network",
		advice: "If your backend has not moved, revoke the key.",
	},
}

// An Alert is a rule that a tenant's events have recently broken.
type Alert struct {
	Name          string // such as "token_reuse"
	Title, Advice string
	Tenant        string
	Actor         string // the actor of the latest event, if any
	Since         time.Time
	last          time.Time
}

// alertKey limits the active alerts to one per tenant and rule.
type alertKey struct {
	tenant entity.Tenant
	rule   string
}

// Alerts returns the active alerts, oldest first.
func (d *Detector) Alerts() []Alert {
	now := d.deps.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.alerts, func(_ alertKey, a Alert) bool { return now.Sub(a.last) >= alertTTL })
	return slices.SortedFunc(maps.Values(d.alerts), func(a, b Alert) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Name, b.Name))
	})
}

// evaluate raises the alerts whose thresholds e exceeds. It logs an alert only when it becomes active.
func (d *Detector) evaluate(t *tenancy.Tenant, e Event, now time.Time) {
	for _, r := range rules {
		if !slices.Contains(r.kinds, e.Kind) || !d.exceeds(t, r, e, now) {
			continue
		}
		d.raisedAt.WithLabelValues(t.Label(), r.name).Set(float64(now.Unix()))
		alert := Alert{Name: r.name, Title: r.title, Advice: r.advice, Tenant: t.Name, Actor: e.Actor, Since: now, last: now}
		if d.activate(alertKey{t.Number, r.name}, alert) {
			d.log(slog.LevelWarn, t, e, slog.String("event", "alert"), slog.String("alert", r.name))
		}
	}
}

// exceeds counts e against the threshold of r, and reports whether it is above it.
func (d *Detector) exceeds(t *tenancy.Tenant, r *rule, e Event, now time.Time) bool {
	if r.threshold == nil || r.threshold.Of(t.Policy) == 0 {
		return true
	}
	key := subject{tenant: t.Number, kind: e.Kind}
	if r.perActor {
		key.actor = e.Actor
	}
	return d.allowed.Take(key, ratelimit.Per(r.threshold.Of(t.Policy), time.Hour), now) > 0
}

// activate stores an alert, and reports whether it was inactive before.
func (d *Detector) activate(key alertKey, alert Alert) (isNew bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	old, ok := d.alerts[key]
	isNew = !ok || alert.last.Sub(old.last) >= alertTTL
	if !isNew {
		alert.Since = old.Since
	}
	d.alerts[key] = alert
	return isNew
}
