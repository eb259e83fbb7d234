package server

import (
	"encoding/base64"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/legal/processors"
	"kith.example/internal/tenantconf"
)

// processorRegister returns a tenant's current register of data processors.
func (n *Node) processorRegister(tenant entity.Tenant) processors.Register {
	t := n.Tenants.Get(tenant)
	if t == nil {
		return processors.Register{}
	}
	r := processors.Register{Tenant: t.Name, RunBy: tenantconf.Of(t).RunBy, Region: n.Config.Region, Parties: n.TenantLoader.ConfigOf(t).Parties(t.Name)}
	if n.isPrivate(tenant) {
		r.Key = base64.RawURLEncoding.EncodeToString(tenantconf.DeriveKey(tenantconf.Of(t).SigningKey.Seed(), "processors page "+t.Name))
	}
	return r
}

// processorsService implements the Processors service.
type processorsService struct{ *Node }

// Answer implements httpapi.Handler.
func (s processorsService) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	return s.processorRegister(from.Caller.Tenant).List(req.(*pb.ListProcessorsRequest).Language), nil
}
