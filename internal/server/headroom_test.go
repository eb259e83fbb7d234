package server

import "testing"

func TestHeadroom_UploadsLeaveRoomForAnAppsMessages(t *testing.T) {
	const minFree = 1 << 30
	const spaceForFiles = 1500 << 20
	const freePlanBytes = 20 << 20             // 10,000 long messages
	free := int64(2*minFree + spaceForFiles/4) // Only the reserve is left.
	if budget := headroomOf(free, minFree, true) / 4; budget < freePlanBytes {
		t.Errorf("an app's write budget is %d bytes, want at least %d", budget, freePlanBytes)
	}
	if got := headroomOf(2*minFree, minFree, true); got > 0 {
		t.Errorf("headroom = %d on a disk without room for uploads, want none", got)
	}
}
