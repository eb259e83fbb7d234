// Package translations enforces the permissions and quotas for translation and transcription.
// internal/service/translate checks with it before calling the provider.
package translations

import (
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// Feature is the feature of translations and transcripts.
var Feature = entity.Feature{Name: "translations", Parts: []entity.Part{
	entity.Query(original),
	entity.Query(allowed),
	entity.Command(spend),
}}

var (
	// Translates is on if the tenant has a translator.
	Translates = policy.NewBool("translates", false, policy.Setting[bool]{ServerSet: true, About: "says that the tenant has a translator."})
	// Transcribes is on if the tenant has a transcriber.
	Transcribes = policy.NewBool("transcribes", false, policy.Setting[bool]{ServerSet: true, About: "says that the tenant has a transcriber."})

	charsPerDay = policy.NewInt("translated_chars_per_day", 100_000, policy.Setting[int]{Unit: "characters", Min: 5000, Max: 10_000_000,
		About: "bounds how much one person can have translated in a day. 100,000: about two hours of reading."})
	secondsPerDay = policy.NewInt("transcribed_seconds_per_day", 1800, policy.Setting[int]{Unit: "seconds", Min: 300, Max: 86_400,
		About: "bounds how much voice one person can have transcribed in a day. 1,800: six messages of the greatest length."})

	translation   = policy.NewPurpose("translation", 1, "to send the text of messages that you choose to a translator, without saying who you are", Translates)
	transcription = policy.NewPurpose("transcription", 1, "to send voice messages that you choose to a service that writes them down, without saying who you are", Transcribes)

	quotas = entity.TableBy[pb.TranslationQuotaKey]()
)

func original(v *entity.View, req *pb.OriginalRequest) (*pb.OriginalResponse, error) {
	_, message, err := conversation.MessageForDownload(v, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case message.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	egress := conversation.NewEgressFilter(v)
	if err := egress.Check(v.Event(req.Seq), message); err != nil {
		return nil, err
	}
	voice := message.Content.GetVoice()
	return &pb.OriginalResponse{Text: egress.RedactedText(message.Content), Voice: voice.GetMedia().GetRef(), DurationMs: voice.GetDurationMs()}, nil
}

func allowed(v *entity.View, req *pb.TranslationAllowedRequest) (*pb.TranslationAllowedResponse, error) {
	return &pb.TranslationAllowedResponse{Strict: user.IsMinor(v)}, requireConsent(v, req.Voice)
}

func requireConsent(v entity.Viewer, voice bool) error {
	purpose := translation
	if voice {
		purpose = transcription
	}
	if !user.Consented(v, purpose) {
		return entity.Errorf(entity.Denied, "turn %s on first: it needs your consent", purpose.Name)
	}
	return nil
}

// spend keeps its row when the consent is withdrawn. Otherwise that would renew the quota.
func spend(tx *entity.Tx, req *pb.SpendTranslationRequest) (*pb.SpendTranslationResponse, error) {
	key, most, unit := pb.TranslationQuotaKey{}, charsPerDay.Of(tx), "characters translated"
	if req.Voice {
		key.Kind, most, unit = 1, secondsPerDay.Of(tx), "seconds of voice transcribed"
	}
	row, counts := quotas.Get(tx, key)
	quota, amount := user.DailyQuota(most), int(req.Amount)
	if req.Back {
		if counts {
			quotas.Put(tx, key, &pb.TranslationQuota{Until: max(quota.UseMany(tx.Now(), row.Until, -amount), tx.Now().UnixMilli())})
		}
		return &pb.SpendTranslationResponse{}, nil
	}
	if err := requireConsent(tx, req.Voice); err != nil {
		return nil, err
	}
	until := quota.UseMany(tx.Now(), row.GetUntil(), amount)
	if until > tx.Now().Add(24*time.Hour).UnixMilli() {
		return nil, entity.Errorf(entity.TooLarge, "you can have %d %s in a day; try again later", most, unit)
	}
	quotas.Put(tx, key, &pb.TranslationQuota{Until: until})
	return &pb.SpendTranslationResponse{}, nil
}
