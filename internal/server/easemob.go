package server

import (
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/config"
	"kith.example/internal/service/easemob"
	"kith.example/internal/tenantconf"
)

func (n *Node) mountEasemob(h *httpapi.Server) error {
	return easemob.New(easemob.Deps{
		Tenants: n.Tenants, Files: n.Files, SignIn: n.SignIn, Log: n.Log, Now: n.Host.Now,
		PublicURL: n.PublicURL, ValidOrg: config.ValidOrg,
		CallbackStatus: n.tenantAdmin.Callbacks.Status, ReplayCallbacks: n.tenantAdmin.Callbacks.Replay,
		DeriveKey: func(t *tenancy.Tenant, purpose string) []byte {
			return tenantconf.DeriveKey(tenantconf.Of(t).SigningKey.Seed(), "easemob "+purpose)
		},
	}).Mount(h)
}
