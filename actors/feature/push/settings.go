package push

import (
	"encoding/base64"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

var (
	settings   = entity.OneRow[pb.PushSettings]()
	attention  = entity.OneRow[pb.PushAttention]()
	everything = entity.TableBy[pb.PushEverythingKey]()
)

const (
	minutesPerDay = 24 * 60
	// attentionLasts is how long a device counts as being in the foreground after it has said so. It is also the
	// longest delay of a push if the device then loses its network unnoticed.
	attentionLasts = time.Minute
)

func get(v *entity.View, _ *pb.GetPushRequest) (*pb.GetPushResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	_, token := tokenOf(v, v.Caller().Device)
	return &pb.GetPushResponse{
		Providers: providers(v), VapidKey: base64.RawURLEncoding.EncodeToString(v.PublicPushKey()),
		Settings: settings.Edit(v), Registered: token.GetProvider(),
	}, nil
}

func setSettings(tx *entity.Tx, req *pb.SetPushSettingsRequest) (*pb.SetPushSettingsResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	s := req.Settings
	row := &pb.PushSettings{
		Off: s.GetOff(), MutedTypes: slices.Compact(slices.Sorted(slices.Values(s.GetMutedTypes()))), Preview: s.GetPreview(), MuteMentions: s.GetMuteMentions(),
		QuietFrom: s.GetQuietFrom(), QuietUntil: s.GetQuietUntil(), TimeZone: s.GetTimeZone(), Language: s.GetLanguage(),
	}
	if err := validate(row); err != nil {
		return nil, err
	}
	if !proto.Equal(row, settings.Edit(tx)) {
		settings.Put(tx, row)
		tx.Emit(&pb.PushChanged{})
	}
	return &pb.SetPushSettingsResponse{}, nil
}

func validate(s *pb.PushSettings) error {
	unknown := func(t pb.Conversation_Type) bool { return pb.Conversation_Type_name[int32(t)] == "" }
	switch {
	case slices.ContainsFunc(s.MutedTypes, unknown) || pb.PushSettings_Preview_name[int32(s.Preview)] == "":
		return entity.Errorf(entity.Invalid, "muted_types or preview has a value that does not exist")
	case max(s.QuietFrom, s.QuietUntil) >= minutesPerDay:
		return entity.Errorf(entity.Invalid, "quiet hours begin and end at a minute of the day, below %d", minutesPerDay)
	case entity.Zone(s.TimeZone) == nil:
		return entity.Errorf(entity.Invalid, "time_zone must be the name of a time zone, such as Europe/Berlin")
	case !slices.Contains([]string{"", "en", "ru", "zh"}, s.Language):
		return entity.Errorf(entity.Invalid, "notifications are written in en, ru or zh")
	}
	return nil
}

func setForeground(tx *entity.Tx, req *pb.SetForegroundRequest) (*pb.SetForegroundResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	switch old, _ := attention.Get(tx); {
	case req.Foreground && hasTokens(tx):
		attention.Put(tx, &pb.PushAttention{Device: tx.Caller().Device, Until: tx.Now().Add(attentionLasts).UnixMilli()})
	case old != nil && old.Device == tx.Caller().Device:
		attention.Delete(tx)
	}
	return &pb.SetForegroundResponse{}, nil
}

func hasTokens(v entity.Viewer) bool {
	for range tokens.Scan(v, nil) {
		return true
	}
	return false
}

func setEverything(tx *entity.Tx, req *pb.SetPushEverythingRequest) (*pb.SetPushEverythingResponse, error) {
	if _, err := conversation.RequireMember(tx); err != nil {
		return nil, err
	}
	switch key := (pb.PushEverythingKey{User: tx.Caller().Number}); {
	case req.On == everything.Has(tx, key):
	case req.On:
		everything.Put(tx, key, &pb.PushEverything{})
	default:
		everything.Delete(tx, key)
	}
	return &pb.SetPushEverythingResponse{}, nil
}

func getEverything(v *entity.View, _ *pb.GetPushEverythingRequest) (*pb.GetPushEverythingResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	return &pb.GetPushEverythingResponse{On: everything.Has(v, pb.PushEverythingKey{User: v.Caller().Number})}, nil
}
