package server

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"

	"kith.example/gateway/httpapi"
	"kith.example/internal/doctor"
)

func (n *Node) newDoctor() *doctor.Server {
	return &doctor.Server{
		Config:          n.Config,
		Version:         Version,
		DB:              n.DB,
		Host:            n.Host,
		Tenants:         n.Tenants,
		Backups:         n.backups,
		Encryption:      n.encryption,
		SignIn:          n.SignIn,
		Calls:           n.Calls,
		Push:            n.push,
		Reconciler:      n.reconciler,
		ProbePath:       n.proxyProbePath(),
		SecurityTxtPath: securityTxtPath,
		ReadinessChecks: n.readinessChecks(),
		Context:         n.HTTP.Context,
		PublicURL:       n.PublicURL,
		PushSettings:    n.pushSettings,
		Notices:         n.Notices,
		RelayNotices:    n.relayNotices,
	}
}

func (n *Node) mountProxyProbe(h *httpapi.Server) error {
	return h.Mount(doctor.ProbeRoute(n.proxyProbePath(), h.Config().Proxies))
}

// proxyProbePath is the same on all nodes of a cluster, because a load balancer may choose any of them.
func (n *Node) proxyProbePath() string {
	secret := n.DB.Secret()
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte("proxy probe"))
	return fmt.Sprintf("/v1/doctor/%x", mac.Sum(nil))
}
