package notices

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func listPeople(v *entity.View, _ *pb.ListPersonNoticesRequest) (*pb.ListPersonNoticesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ListPersonNoticesResponse{Notices: user.LatestFirst(user.PersonNotices.Scan(v, nil))}, nil
}

func markPeopleSeen(tx *entity.Tx, req *pb.MarkPersonNoticesSeenRequest) (*pb.MarkPersonNoticesSeenResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	marked := false
	for key, row := range user.PersonNotices.Scan(tx, nil) {
		if row.Unread && (req.Through == 0 || row.Seq <= req.Through) {
			row = proto.CloneOf(row)
			row.Unread, marked = false, true
			user.PersonNotices.Put(tx, key, row)
		}
	}
	if marked {
		tx.EmitAnonymous(&pb.PersonNoticesChanged{})
	}
	return &pb.MarkPersonNoticesSeenResponse{}, nil
}

// notifyOfFollower replaces the notice about a follower. It runs on the owner of the page.
func notifyOfFollower(tx *entity.Tx, req *pb.NotifyOfFollowerRequest) (*pb.NotifyOfFollowerResponse, error) {
	user.RemovePersonNotice(tx, pb.PersonNotice_FOLLOW_REQUEST, req.Follower)
	user.RemovePersonNotice(tx, pb.PersonNotice_NEW_FOLLOWER, req.Follower)
	if req.Kind != pb.PersonNotice_KIND_UNSPECIFIED {
		user.AddPersonNotice(tx, req.Kind, tx.Caller())
	}
	return &pb.NotifyOfFollowerResponse{}, nil
}

// removeNoticesAbout deletes all person notices about a user.
func removeNoticesAbout(tx *entity.Tx, other entity.Caller) {
	for kind := 1; kind < len(pb.PersonNotice_Kind_name); kind++ {
		user.RemovePersonNotice(tx, pb.PersonNotice_Kind(kind), other.Number)
	}
}
