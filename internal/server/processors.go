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

// effectiveConfig holds the settings that currently govern outgoing data. After a reload they can
// differ from both the initial settings and the file, because some changes fail or need a restart.
type effectiveConfig struct {
	mu  sync.Mutex // guards cfg
	cfg config.Config
}

// change updates a tenant's effective settings, using copy-on-write.
func (c *effectiveConfig) change(tenant string, change func(*config.Tenant)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.cfg.Tenants[tenant]
	change(&t)
	c.cfg.Tenants = maps.Clone(c.cfg.Tenants)
	c.cfg.Tenants[tenant] = t
}

// processorRegister returns a tenant's current register of data processors.
func (n *Node) processorRegister(tenant entity.Tenant) processors.Register {
	n.effective.mu.Lock()
	c := n.effective.cfg
	n.effective.mu.Unlock()
	for name, t := range c.Tenants {
		if number, _ := n.Host.Tenant(name); number == tenant {
			return processors.Register{Tenant: name, RunBy: t.RunBy, Parties: c.Parties(name)}
		}
	}
	return processors.Register{}
}

// processorsService implements the Processors service.
type processorsService struct{ *Node }

// Answer implements httpapi.Handler.
func (s processorsService) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	return s.processorRegister(from.Caller.Tenant).List(req.(*pb.ListProcessorsRequest).Language), nil
}
