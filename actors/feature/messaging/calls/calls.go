// Package calls implements signaling for voice and video calls. A conversation stores its call in one row, so
// the order of its commands settles every race. Session descriptions are signals, and are never stored.
//
// join.go starts and answers calls, connect.go serves joined devices, and leave.go removes participants. state.go
// publishes each change and ends the call. ringing.go runs on the called user's entity.
package calls

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature implements the Calls service, except for Servers.
var Feature = entity.Feature{Name: "calls", Parts: []entity.Part{
	entity.Command(join),
	entity.Query(mayConnect),

	entity.Command(signal),
	entity.Command(stay),
	entity.Command(assignRelay),

	entity.Command(leave),
	entity.Command(expire),
	entity.After(onMemberExit[*pb.MemberLeft]),
	entity.After(onMemberExit[*pb.MemberRemoved]),
	entity.After(endCall[*pb.GroupDissolved]),
	entity.After(endCall[*pb.BecameLarge]),
	entity.Before(beforeSetDirectBlocked),
	entity.Before(beforeForgetPerson),

	entity.Query(get),
	entity.Command(postRecord),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(ring),
	entity.Command(stopRinging),
	entity.Query(listIncoming),
	entity.After(onPersonBlocked),
}}

var (
	// Enabled controls whether users can start and join calls.
	Enabled = policy.NewBool("calls", true, policy.Setting[bool]{
		About: "lets users make voice and video calls in direct conversations and groups."})
	// SFUParticipants limits a call that uses the LiveKit server. Zero means that no call uses it.
	SFUParticipants = policy.NewInt("call_sfu_participants", 0, policy.Setting[int]{Unit: "people", Min: 0, Max: 100, ServerSet: true,
		About: "limits the participants of a call through the LiveKit server, which groups with more than 4 members then use. " +
			"It requires end_to_end_encryption. If 0, calls have at most 4 participants with video, or 8 with voice."})

	requireVerification = policy.NewBool("call_verification", false, policy.Setting[bool]{
		Profiles: map[string]bool{"chatters": true},
		About: "makes devices verify each other's identity keys before they exchange media in any call. Calls in encrypted " +
			"conversations always do. It requires end_to_end_encryption."})
)

const (
	// ringTimeout is how long a call waits for an answer.
	ringTimeout = 45 * time.Second
	// stayTimeout is how long a device stays joined without a heartbeat. It is three heartbeat intervals.
	stayTimeout = time.Minute

	// In a mesh, each device encodes and uploads its media once per peer.
	maxMeshVideo = 4
	maxMeshVoice = 8

	// maxRinging limits the members that one call rings.
	maxRinging = 16
)
