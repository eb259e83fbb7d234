package push

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var (
	notifyAll = entity.TableBy[pb.PushNotifyAllKey]()
)

const minutesPerDay = 24 * 60

func get(v *entity.View, _ *pb.GetPushRequest) (*pb.GetPushResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	_, token := tokenOf(v, v.Caller().Device)
	return &pb.GetPushResponse{
		Providers: providers(v), VapidKey: base64.RawURLEncoding.EncodeToString(v.PublicPushKey()),
		Settings: user.PushSettings.Edit(v), Registered: token.GetProvider(),
	}, nil
}

func setSettings(tx *entity.Tx, req *pb.SetPushSettingsRequest) (*pb.SetPushSettingsResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	s := req.Settings
	row := &pb.PushSettings{
		Off:          s.GetOff(),
		MutedTypes:   slices.Compact(slices.Sorted(slices.Values(s.GetMutedTypes()))),
		Preview:      s.GetPreview(),
		MuteMentions: s.GetMuteMentions(),
		QuietFrom:    s.GetQuietFrom(), QuietUntil: s.GetQuietUntil(), TimeZone: s.GetTimeZone(), Language: s.GetLanguage(),
		MutedPeople: slices.Compact(slices.Sorted(slices.Values(s.GetMutedPeople()))),
	}
	if err := validate(row); err != nil {
		return nil, err
	}
	old := user.PushSettings.Edit(tx)
	if !proto.Equal(row, old) {
		user.PushSettings.Put(tx, row)
		tx.Emit(&pb.PushChanged{})
	}
	if row.Preview > old.Preview {
		recompose(tx, func(n *pb.PushNotice) bool { return mayExceedPreview(tx, n, row.Preview) })
	}
	return &pb.SetPushSettingsResponse{}, nil
}

func validate(s *pb.PushSettings) error {
	unknown := func(t pb.Conversation_Type) bool { return pb.Conversation_Type_name[int32(t)] == "" }
	switch {
	case slices.ContainsFunc(s.MutedTypes, unknown) || pb.PushSettings_Preview_name[int32(s.Preview)] == "":
		return entity.ErrFieldInvalid.With("settings", "has an unknown enum value in muted_types or preview")
	case slices.ContainsFunc(s.MutedPeople, func(k pb.PersonNotice_Kind) bool { return pb.PersonNotice_Kind_name[int32(k)] == "" }):
		return entity.ErrFieldInvalid.With("settings.muted_people", "has an unknown enum value")
	case max(s.QuietFrom, s.QuietUntil) >= minutesPerDay:
		return entity.ErrFieldInvalid.With("settings.quiet_from", fmt.Sprintf("and settings.quiet_until must be less than %d", minutesPerDay))
	case entity.Zone(s.TimeZone) == nil:
		return entity.ErrFieldInvalid.With("settings.time_zone", "must be an IANA time zone, such as Europe/Berlin")
	case !slices.Contains([]string{"", "en", "ru", "zh"}, s.Language):
		return entity.ErrFieldInvalid.With("settings.language", "must be en, ru or zh")
	}
	return nil
}

// allows reports whether the user's settings currently allow pushes for mentions, and for other messages,
// in a conversation.
func allows(v entity.Viewer, id uint64, is pb.Conversation_Type) (mentions, others bool) {
	s, _ := user.PushSettings.Get(v)
	dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
	if silenced(v, id) {
		return false, false
	}
	others = dialog.GetSettings().GetMutedUntil() <= v.Now().UnixMilli() && !slices.Contains(s.GetMutedTypes(), is)
	return others || !s.GetMuteMentions(), others
}

// silenced reports whether all pushes for a conversation are suppressed: notifications are off, quiet
// hours apply, or the chat is hidden.
func silenced(v entity.Viewer, id uint64) bool {
	s, _ := user.PushSettings.Get(v)
	dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
	return s.GetOff() || inQuietHours(s, v.Now()) || dialog.GetSettings().GetHidden()
}

func inQuietHours(s *pb.PushSettings, now time.Time) bool {
	if s.GetQuietFrom() == s.GetQuietUntil() {
		return false
	}
	hour, minute, _ := now.In(cmp.Or(entity.Zone(s.TimeZone), time.UTC)).Clock()
	since := func(m uint32) uint32 { return (m + minutesPerDay - s.QuietFrom) % minutesPerDay }
	return since(uint32(hour*60+minute)) < since(s.QuietUntil)
}

func setNotifyAll(tx *entity.Tx, req *pb.SetNotifyAllRequest) (*pb.SetNotifyAllResponse, error) {
	if _, err := conversation.RequireMember(tx); err != nil {
		return nil, err
	}
	switch key := (pb.PushNotifyAllKey{User: tx.Caller().Number}); {
	case req.On == notifyAll.Has(tx, key):
	case req.On:
		notifyAll.Put(tx, key, &pb.PushNotifyAll{})
	default:
		notifyAll.Delete(tx, key)
		tx.Tell(tx.Caller().Ref(), &pb.ReviewPushRequest{ConversationId: tx.Self().ID})
	}
	return &pb.SetNotifyAllResponse{}, nil
}

func getNotifyAll(v *entity.View, _ *pb.GetNotifyAllRequest) (*pb.GetNotifyAllResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	return &pb.GetNotifyAllResponse{On: notifyAll.Has(v, pb.PushNotifyAllKey{User: v.Caller().Number})}, nil
}
