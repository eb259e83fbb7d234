package server

import (
	"maps"
	"sync"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/httpapi"
	"kith/internal/config"
	"kith/internal/legal/processors"
)

// inForce has the settings with which data is sent right now. After a reload these are neither those of the start nor those
// of the file: some need a restart, and some may have failed.
type inForce struct {
	mu  sync.Mutex // guards config
	cfg config.Config
}

// change notes new settings of a tenant.
func (f *inForce) change(tenant string, change func(*config.Tenant)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.cfg.Tenants[tenant]
	change(&t)
	f.cfg.Tenants = maps.Clone(f.cfg.Tenants)
	f.cfg.Tenants[tenant] = t
}

// register returns the processors of a tenant.
func (n *Node) register(tenant entity.Tenant) processors.Register {
	n.inForce.mu.Lock()
	c := n.inForce.cfg
	n.inForce.mu.Unlock()
	for name, t := range c.Tenants {
		if number, _ := n.Host.Tenant(name); number == tenant {
			return processors.Register{Tenant: name, RunBy: t.RunBy, Parties: c.Parties(name)}
		}
	}
	return processors.Register{}
}

// registrar answers the service Processors.
type registrar struct{ *Node }

// Answer implements httpapi.Handler.
func (r registrar) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	return r.register(from.Caller.Tenant).List(req.(*pb.ListProcessorsRequest).Language), nil
}
