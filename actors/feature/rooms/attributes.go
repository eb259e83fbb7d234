package rooms

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/pb"
)

var attributes = entity.TableBy[pb.RoomAttributeKey]()

// The limits of attributes are those of Easemob.
const (
	maxAttributes = 100
	maxKeyChars   = 128
	maxValueChars = 4096
)

func setAttribute(tx *entity.Tx, req *pb.SetRoomAttributeRequest) (*pb.SetRoomAttributeResponse, error) {
	if _, err := require(tx, pb.Right_CHANGE_SETTINGS); err != nil {
		return nil, err
	}
	switch {
	case !validKey(req.Key):
		return nil, entity.Errorf(entity.Invalid, "a key has 1 to %d characters, and no control characters", maxKeyChars)
	case utf8.RuneCountInString(req.Value) > maxValueChars:
		return nil, entity.Errorf(entity.TooLarge, "a value has at most %d characters", maxValueChars)
	}
	key := pb.RoomAttributeKey{Key: req.Key}
	switch old, had := attributes.Get(tx, key); {
	case old.GetValue() == req.Value:
		return &pb.SetRoomAttributeResponse{}, nil // Nothing changes, so there is no signal.
	case req.Value == "":
		attributes.Delete(tx, key)
	case !had && attributes.Count(tx, nil) >= maxAttributes:
		return nil, entity.Errorf(entity.TooLarge, "a room has at most %d attributes; delete one first", maxAttributes)
	default:
		attributes.Put(tx, key, &pb.RoomAttribute{Key: req.Key, Value: req.Value})
	}
	tx.Signal(&pb.RoomAttributeSet{Key: req.Key, Value: req.Value})
	return &pb.SetRoomAttributeResponse{}, nil
}

func validKey(key string) bool {
	return key != "" && utf8.RuneCountInString(key) <= maxKeyChars && !strings.ContainsFunc(key, unicode.IsControl)
}

// listAttributes has the last key of a page as its cursor.
func listAttributes(v *entity.View, req *pb.RoomAttributesRequest) (*pb.RoomAttributesResponse, error) {
	if err := requireVisitor(v); err != nil {
		return nil, err
	}
	if req.Cursor != "" && !validKey(req.Cursor) {
		return nil, entity.InvalidCursor()
	}
	resp, weight := &pb.RoomAttributesResponse{}, 0
	for _, row := range attributes.ScanAfter(v, nil, pb.RoomAttributeKey{Key: req.Cursor}) {
		if weight += entity.EncodedSize(row); weight > entity.MaxPageBytes {
			resp.Cursor = resp.Attributes[len(resp.Attributes)-1].Key // One attribute weighs at most 25 KB.
			break
		}
		resp.Attributes = append(resp.Attributes, row)
	}
	return resp, nil
}
