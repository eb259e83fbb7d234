package server

import (
	"kith/actors/tenancy"
	"kith/gateway/httpapi"
	"kith/internal/config"
	"kith/internal/service/easemob"
)

func (n *Node) mountEasemob(h *httpapi.Server) error {
	return easemob.New(easemob.Deps{
		Tenants: n.Tenants, Files: n.Files, SignIn: n.SignIn, Log: n.Log, Now: n.Host.Now,
		PublicURL: n.PublicURL, ValidOrg: config.ValidOrg,
		CallbackStatus: n.callbacks.status, ReplayCallbacks: n.callbacks.replay,
		DeriveKey: func(t *tenancy.Tenant, purpose string) []byte {
			return deriveKey(settingsOf(t).key.Seed(), "easemob "+purpose)
		},
	}).Mount(h)
}
