package server

import (
	"cmp"
	"errors"
	"slices"

	"kith.example/actors/cluster/health"
	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/socket"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
)

// FilesCheck is the name of the readiness check that warns about file storage failures.
const FilesCheck = "files"

// readinessChecks returns the checks of /readyz.
func (n *Node) readinessChecks() []adminapi.Check {
	return append([]adminapi.Check{
		{Name: "serving", Ready: func() error { return cmp.Or(n.Draining.Err(), checkAccepting(n.Socket)) }},
		{Name: "cluster", Ready: func() error { return cmp.Or(n.rollback.Ready(), n.Host.Ready()) }},
		{Name: "disk", Warns: true, Ready: n.checkDisk},
		{Name: "writes", Ready: n.checkWritesElsewhere},
		{Name: "store", Warns: true, Ready: func() error { return datadir.CheckDamage(n.DB) }},
		{Name: "clock", Warns: true, Ready: func() error {
			if n.Host.ClockOffset() == 0 {
				return nil
			}
			return errors.New("the system clock jumped and is being ignored; run `kith clock`, then correct or accept it")
		}},
		{Name: "tenants", Warns: true, Ready: n.missingTenants},
		{Name: "certificate", Warns: true, Ready: n.certs.Warning},
		{Name: "erasures", Warns: true, Ready: n.Erasures.Warning},
		{Name: FilesCheck, Warns: true, Ready: n.Files.Warning},
		{Name: "objects", Warns: true, Ready: n.Files.LossWarning},
		{Name: "uploads", Warns: true, Ready: n.Files.DiskSpaceWarning},
		{Name: "stored_tenants", Warns: true, Ready: n.TenantLoader.CheckStored},
		{Name: "codes", Warns: true, Ready: n.SignIn.Warning},
	}, n.rehearsalChecks()...)
}

// checkAccepting fails until clients can connect. The internal listener opens before the clients' listeners.
func checkAccepting(s *socket.Server) error {
	select {
	case <-s.Started():
		return nil
	default:
		return errors.New("the server is starting")
	}
}

func (n *Node) checkDisk() error {
	if n.DB.Low() {
		return errors.New("the disk is nearly full, so writes are rejected")
	}
	return nil
}

// checkWritesElsewhere takes a node with a nearly full disk out of the load balancer only if another node can
// serve its clients better. Otherwise they would also lose reads, and the deletions that free the space.
func (n *Node) checkWritesElsewhere() error {
	if n.DB.Low() && slices.ContainsFunc(n.Host.Status().Nodes, func(peer health.NodeStatus) bool {
		return peer.Name != n.Host.Name() && peer.Running && peer.Ready && !peer.DiskLow
	}) {
		return errors.New("the disk is nearly full, so clients should use another node")
	}
	return nil
}

const personalWhy = "A user ID can remain after erasure, for example in other users' block lists. Use random IDs instead."

// personalIDs warns, once per tenant, that user IDs look like email addresses or phone numbers.
func (n *Node) personalIDs(number entity.Tenant) {
	t := n.Tenants.Get(number)
	if _, said := n.personal.LoadOrStore(number, true); !said && t != nil {
		n.Log.Warn("user IDs look like email addresses or phone numbers. "+personalWhy, "tenant", t.Name)
	}
}

func (n *Node) personalIDNotices() (all []monitor.Notice) {
	for _, t := range n.Tenants.All() {
		if _, personal := n.personal.Load(t.Number); personal {
			all = append(all, monitor.Notice{What: "User IDs in " + t.Name + " look like email addresses or phone numbers", Why: personalWhy})
		}
	}
	return all
}
