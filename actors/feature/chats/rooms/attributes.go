package rooms

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var attributes = entity.TableBy[pb.RoomAttributeKey]()

// These limits match Easemob's.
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
		return nil, errInvalidRoomAttributeKey.With(maxKeyChars)
	case utf8.RuneCountInString(req.Value) > maxValueChars:
		return nil, entity.ErrFieldTooLong.With("value", maxValueChars)
	}
	key := pb.RoomAttributeKey{Key: req.Key}
	switch old, had := attributes.Get(tx, key); {
	case old.GetValue() == req.Value:
		return &pb.SetRoomAttributeResponse{}, nil
	case req.Value == "":
		attributes.Delete(tx, key)
	case !had && attributes.Count(tx, nil) >= maxAttributes:
		return nil, errTooManyRoomAttributes.With(maxAttributes)
	default:
		attributes.Put(tx, key, &pb.RoomAttribute{Key: req.Key, Value: req.Value})
	}
	tx.Signal(&pb.RoomAttributeSet{Key: req.Key, Value: req.Value})
	return &pb.SetRoomAttributeResponse{}, nil
}

func validKey(key string) bool {
	return key != "" && utf8.RuneCountInString(key) <= maxKeyChars && !strings.ContainsFunc(key, unicode.IsControl)
}

// listAttributes uses the last key of a page as the cursor.
func listAttributes(v *entity.View, req *pb.RoomAttributesRequest) (*pb.RoomAttributesResponse, error) {
	if err := requireVisitor(v); err != nil {
		return nil, err
	}
	if req.Cursor != "" && !validKey(req.Cursor) {
		return nil, entity.ErrInvalidCursor
	}
	resp := &pb.RoomAttributesResponse{}
	weight := 0
	for _, row := range attributes.ScanAfter(v, nil, pb.RoomAttributeKey{Key: req.Cursor}) {
		weight += entity.EncodedSize(row)
		if weight > entity.MaxPageBytes {
			resp.Cursor = resp.Attributes[len(resp.Attributes)-1].Key // The page is not empty, because one attribute is at most 25 KB.
			break
		}
		resp.Attributes = append(resp.Attributes, row)
	}
	return resp, nil
}
