package admin

import (
	"net/netip"
	"net/url"

	"github.com/pion/stun/v4"

	"kith.example/actors/pb"
)

// A relayStatusRequest is the body of POST /admin/calls.
type relayStatusRequest struct {
	Tenant string `json:"tenant"` // optional; a tenant can have its own host name
}

// A relayStatus is the response of POST /admin/calls.
type relayStatus struct {
	External   bool            `json:"external"` // whether a TURN server replaces the built-in relay
	Private    bool            `json:"private"`  // whether clients get a loopback or private address
	MaxMbit    int             `json:"max_mbit"`
	ICEServers []*pb.IceServer `json:"ice_servers"` // with credentials for a test call
}

// relayStatus returns this node's relay as clients see it. The default host comes from the public URL instead of
// the request, because operators reach the console through a tunnel.
func (o *Operator) relayStatus(_ string, req relayStatusRequest) (s relayStatus, err error) {
	public, err := url.Parse(o.PublicURL(req.Tenant))
	if err != nil {
		return s, err
	}
	s = relayStatus{External: o.Config.Calls.IsExternal(), MaxMbit: o.Config.Calls.MaxMbit, ICEServers: o.Calls.Check(public.Hostname())}
	relay, err := stun.ParseURI(s.ICEServers[0].Urls[0])
	if err != nil {
		return s, err
	}
	ip, err := netip.ParseAddr(relay.Host)
	s.Private = relay.Host == "localhost" || err == nil && (ip.IsPrivate() || !ip.IsGlobalUnicast())
	return s, nil
}
