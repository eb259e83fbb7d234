package signin

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"kith.example/actors/pb"
	"kith.example/internal/intrusion"
)

// Values of the label "outcome" of kith_sign_in_codes_total.
const (
	codeSent       = "sent"
	codeFailed     = "failed"
	codeRedeemed   = "redeemed"
	codeChallenged = "challenged"
	codeWithheld   = "withheld"
)

// channels maps credential methods to values of the "channel" label.
var channels = map[pb.Credential_Method]string{pb.Credential_MAIL: "mail", pb.Credential_PHONE: "phone"}

func newCodeCounter(reg prometheus.Registerer) *prometheus.CounterVec {
	return promauto.With(reg).NewCounterVec(prometheus.CounterOpts{
		Name: "kith_sign_in_codes_total",
		Help: "Verification codes by outcome: sent, failed, redeemed, challenged (proof of work required) or withheld (budget exhausted).",
	}, []string{"tenant", "channel", "outcome"})
}

// initMetrics starts a tenant's series at zero, so that Prometheus sees their first increase.
func (s *Service) initMetrics(tenant string) {
	for _, channel := range channels {
		for _, outcome := range []string{codeSent, codeFailed, codeRedeemed, codeChallenged, codeWithheld} {
			s.codes.WithLabelValues(tenant, channel, outcome)
		}
	}
}

func (rq *request) countCode(c *pb.Credential, outcome string) {
	rq.codes.WithLabelValues(rq.label, channels[c.Method], outcome).Inc()
}

// recordEvent reports a security event. userID is empty if the account is unknown.
func (rq *request) recordEvent(kind intrusion.Kind, userID string) {
	rq.Intrusions.Record(intrusion.Event{Kind: kind, Tenant: rq.Number, User: rq.as(userID).Number, From: rq.From})
}
