package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
	"kith.example/loadtest"
)

// gatewayFaults are added to the faults if the testbed has gateways.
var gatewayFaults = []fault{
	{"cut-from-gateways", 4, (*injection).cutFromGateways},
	{"gateway-kill", 6, atGateway(func(i *injection) {
		i.victim.kill()
		i.awaitFailover()
		i.victim.start()
	})},
	{"gateway-term", 4, atGateway((*injection).term)},
	{"gateway-pause", 5, atGateway((*injection).pause)},
	{"gateway-cut-feed", 6, atGateway((*injection).cutFeed)},
	{"gateway-cut", 5, atGateway((*injection).cutGateway)},
	{"gateway-pause-long", 1, atGateway(func(i *injection) {
		i.duration = long
		i.pause()
	})},
	{"gateway-cut-long", 1, atGateway(func(i *injection) {
		i.duration = long
		i.cutGateway()
	})},
}

// atGateway returns a fault that runs do with a random gateway as its victim.
func atGateway(do func(*injection)) func(*injection) {
	return func(i *injection) {
		i.victim = i.gateways[i.random.IntN(len(i.gateways))]
		i.leads = false
		i.note("the victim is %s instead", i.victim.name)
		do(i)
	}
}

// cutFromGateways partitions a node from all gateways, but not from the other nodes. A leader keeps leading,
// so no command can succeed until the partition heals.
func (i *injection) cutFromGateways() {
	defer i.partition(routesBetween(i.victim, i.gateways...))()
	i.upTo(2 * election)
	if !i.leads {
		i.awaitService()
	}
}

// cutFeed partitions a gateway from the node that feeds it, until it has subscribed to another node.
func (i *injection) cutFeed() {
	var feed *node
	i.await("the gateway's feed", func() bool {
		feed = i.feedOf(i.victim, i.leader)
		return feed != nil
	})
	if feed == nil {
		return
	}
	defer i.partition(routesBetween(i.victim, feed))()
	i.await("the gateway to use another feed", func() bool {
		next := i.feedOf(i.victim, i.others(feed)[0])
		return next != nil && next != feed
	})
	i.awaitFailover()
}

// cutGateway partitions a gateway from all nodes.
func (i *injection) cutGateway() {
	defer i.partition(routesBetween(i.victim, i.nodes...))()
	i.upTo(election)
	i.awaitFailover()
}

// feedOf returns the node that feeds gateway according to observer, or nil if there is none.
func (tb *testbed) feedOf(gateway, observer *node) *node {
	for _, g := range observer.status().Gateways {
		if i := slices.IndexFunc(tb.nodes, func(n *node) bool { return n.name == g.Feed }); i >= 0 && g.Name == gateway.name {
			return tb.nodes[i]
		}
	}
	return nil
}

// addGateways starts the gateways, and returns the first one with the rest in Others.
func (tb *testbed) addGateways(count int) *loadtest.Server {
	var invitation adminapi.Invitation
	tb.must(tb.nodes[0].Cluster(tb.ctx, adminapi.ClusterRequest{Do: adminapi.ClusterInviteGateway}, &invitation))
	for i := range count {
		g := tb.newProcess(fmt.Sprint("g", i+1))
		g.gateway = true
		g.invitation = invitation.Join
		g.start()
		tb.gateways = append(tb.gateways, g)
	}
	first := &tb.gateways[0].Server
	for _, g := range tb.gateways[1:] {
		first.Others = append(first.Others, &g.Server)
	}
	return first
}

// hasAllGateways reports whether a node's status lists every gateway as ready.
func (tb *testbed) hasAllGateways(s health.Status) bool {
	return len(s.Gateways) == len(tb.gateways) && !slices.ContainsFunc(s.Gateways, func(g health.GatewayStatus) bool { return !g.Ready })
}

// serves reports whether a gateway answers on its client port. A node's status of it can be out of date.
func (n *node) serves() bool {
	ctx, cancel := context.WithTimeout(n.testbed.ctx, statusTimeout)
	defer cancel()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, n.HTTP+"/v1/", nil) // The URL is valid.
	resp, err := http.DefaultClient.Do(req)
	return err == nil && resp.Body.Close() == nil && resp.StatusCode < http.StatusInternalServerError
}
