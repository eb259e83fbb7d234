package signin

import (
	"fmt"
	"net/netip"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// In a QR code sign-in, the new device displays a link. A signed-in device scans it, shows the user which
// device is asking, and approves it by adding a single-use credential. The link alone is not enough to
// sign in; that requires the challenge, which only the new device has.

// linkPath is the path between the web client's URL and the ticket in a link.
const linkPath = "/#/settings/devices/"

func (rq *request) useLink() *pb.UseLinkResponse {
	return &pb.UseLinkResponse{Challenge: rq.tickets.seal(rq.ticket(pb.Ticket_WAIT, rq.approval(challenge(nil).Id)))}
}

// approval returns the proof that represents an approved link.
func (rq *request) approval(id uint64) *pb.VerifiedProof {
	return &pb.VerifiedProof{Id: id, Credential: &pb.Credential{Method: pb.Credential_OTHER_DEVICE, Name: rq.sealed("link", fmt.Sprint(id))}}
}

// link returns a fresh sign-in link. It is kept short so that its QR code is easy to scan.
func (rq *request) link(waits *pb.VerifiedProof) string {
	device := fmt.Sprintf("%.40s", entity.DeviceName(rq.installation.Model, rq.installation.Os))
	return rq.url() + linkPath + rq.tickets.seal(rq.ticket(pb.Ticket_LINK, &pb.VerifiedProof{Id: waits.Id}, device, rq.network()))
}

func (rq *request) showLink(req *pb.ShowLinkRequest) (*pb.ShowLinkResponse, error) {
	t, err := rq.redeem(req.Link[strings.LastIndexByte(req.Link, '/')+1:], pb.Ticket_LINK)
	if err != nil {
		return nil, err
	}
	approves := rq.approval(t.Proves.Id)
	approves.Credential.Verifier = rq.Caller.Device
	approves.Id = ^approves.Id                  // Approval and sign-in each consume a proof, so they need distinct IDs.
	network, _ := netip.ParsePrefix(t.Notes[1]) // An unknown network yields no city.
	return &pb.ShowLinkResponse{
		Challenge: rq.tickets.seal(rq.ticket(pb.Ticket_APPROVAL, approves)), Device: t.Notes[0], Network: t.Notes[1], Nearby: t.Notes[1] == rq.network(),
		City: rq.GeoIP.find(network.Addr()).city(),
	}, nil
}
