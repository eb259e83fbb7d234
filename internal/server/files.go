package server

import (
	"context"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/filestore"
	"kith.example/internal/service/files"
	"kith.example/internal/tenantconf"
)

func (n *Node) fileService() service {
	return service{
		Open: n.openFiles,
		Consumers: func() map[string]host.Consumer {
			all := map[string]host.Consumer{}
			for name, c := range n.Files.Consumers() {
				all[name] = c
			}
			return all
		},
		Mount:  func(h *httpapi.Server) error { return n.Files.Mount(h) },
		Run:    func() { n.fileStore.Run() },
		Stop:   infallible(func() { n.Files.Stop() }),
		StopAt: stopRequests,
	}
}

func (n *Node) openFiles() (err error) {
	n.fileStore, err = filestore.Open(filestore.Deps{
		Config:         n.Config,
		DB:             n.DB,
		Host:           n.Host,
		Tenants:        n.Tenants,
		Log:            n.Log,
		Draining:       n.Draining,
		QueueForBackup: n.backups.QueueNewFiles,
		SendErasures:   func() error { return n.Erasures.SendToPeers() },
		CountPlaintext: n.encryption.CountPlaintextFiles,
		RequestContext: func() context.Context { return n.HTTP.Context() },
	}, files.Deps{
		Registry:           n.registry,
		MaxTransfers:       n.Config.MaxTransfers(),
		UploadStallTimeout: n.Config.Files.UploadStallTimeout,
		KeepFree:           2 * uint64(n.Config.Storage.MinFreeBytes), // As the disk fills, reject uploads well before messages.
		MemoryBytes:        n.Config.Files.MemoryBytes,
		Post:               n.Webhooks.Post,
		Log:                n.Log,
		Metrics:            n.Metrics,
		Tenants:            n.Tenants,
		Scanner:            func(t *tenancy.Tenant) files.Scanner { return tenantconf.Of(t).Scanner },
		Pool:               n.outbound,
		EncryptAtRest:      n.DB.Keys() != nil,
	})
	if err == nil {
		n.Files = n.fileStore.Files
	}
	return err
}

// A backend executes client calls. It also reports BeginFileRequest results to the file service, which
// those calls bypass.
type backend struct {
	*cluster.Node
	submit      func(*entity.Call, func(entity.Result))
	fileService *files.Service
}

// Submit implements session.Backend and invoke.Submitter.
func (b backend) Submit(c *entity.Call, done func(entity.Result)) {
	req, begins := c.Req.(*pb.BeginFileRequest)
	if !begins {
		b.submit(c, done)
		return
	}
	b.submit(c, func(r entity.Result) {
		var err error
		if r.Err != nil {
			err = r.Err
		}
		b.fileService.ObserveBegin(req, err)
		done(r)
	})
}

// scannerLink returns the URL from which a scanner can download a file.
func (n *Node) scannerLink(owner entity.Caller, ref string) string {
	select {
	case <-n.Socket.Started(): // The port may be unknown until the listener starts.
	case <-n.Draining:
		return ""
	}
	if t := n.Tenants.Get(owner.Tenant); t != nil {
		return n.PublicURL(t.Name) + n.Files.ScannerLink(owner, ref)
	}
	return ""
}
