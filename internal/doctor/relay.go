package doctor

import (
	"context"

	"kith.example/actors/pb"
	"kith.example/gateway/turnclient"
)

// CheckRelay allocates a relayed address (RFC 8656) at one URL of a TURN server.
func CheckRelay(ctx context.Context, server *pb.IceServer, link string) Finding {
	conn, err := turnclient.AllocateAt(ctx, server, link, "")
	if err != nil {
		return Failed.Findingf("Calls cannot use %s: %v.", link, err).WithFix("Open the port for UDP and TCP, and check " +
			"calls.public_address. For an external TURN server, check calls.turn_secret_file.")
	}
	conn.Release()
	return OK.Findingf("%s accepts calls.", link)
}
