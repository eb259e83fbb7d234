package signin

import (
	"fmt"
	"net/netip"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A new device shows a link as a QR code. A device that is signed in reads it, shows its owner who asks,
// and adds it as a credential that works once. Whoever else has seen the link cannot sign in with it:
// that takes the challenge, which only the new device has.

// linkMark is between the address of the web client and the ticket.
const linkMark = "/#/settings/devices/"

func (rq *request) useLink() *pb.UseLinkResponse {
	return &pb.UseLinkResponse{Challenge: rq.tickets.seal(rq.ticket(pb.Ticket_WAIT, rq.approval(challenge(nil).Id)))}
}

// approval returns what the approval of a link proves.
func (rq *request) approval(id uint64) *pb.VerifiedProof {
	return &pb.VerifiedProof{Id: id, Credential: &pb.Credential{Method: pb.Credential_OTHER_DEVICE, Name: rq.sealed("link", fmt.Sprint(id))}}
}

// link returns a link that is valid from now on. It has as little as possible, so that its QR code is
// easy to read.
func (rq *request) link(waits *pb.VerifiedProof) string {
	device := fmt.Sprintf("%.40s", entity.DeviceName(rq.installation.Model, rq.installation.Os))
	return rq.url() + linkMark + rq.tickets.seal(rq.ticket(pb.Ticket_LINK, &pb.VerifiedProof{Id: waits.Id}, device, rq.network()))
}

func (rq *request) showLink(req *pb.ShowLinkRequest) (*pb.ShowLinkResponse, error) {
	t, err := rq.redeem(req.Link[strings.LastIndexByte(req.Link, '/')+1:], pb.Ticket_LINK)
	if err != nil {
		return nil, err
	}
	approves := rq.approval(t.Proves.Id)
	approves.Credential.Verifier = rq.Caller.Device
	approves.Id = ^approves.Id                  // Approving and signing in are each possible once.
	network, _ := netip.ParsePrefix(t.Notes[1]) // An unknown one is on no map.
	return &pb.ShowLinkResponse{
		Challenge: rq.tickets.seal(rq.ticket(pb.Ticket_APPROVAL, approves)), Device: t.Notes[0], Network: t.Notes[1], Nearby: t.Notes[1] == rq.network(),
		City: rq.GeoIP.find(network.Addr()).city(),
	}, nil
}
