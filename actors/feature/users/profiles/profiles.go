// Package profiles stores user profiles and usernames. The people feature returns them.
//
// Each username is an entity, and belongs to the first user who claims it. It then notifies that
// user's entity, which releases the previous username.
package profiles

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Profiles service and the name entity kind.
var Feature = entity.Feature{Name: "profiles", Parts: []entity.Part{
	entity.Command(change),
	entity.Command(createUser),
	entity.Command(importUser),
	entity.Query(checkCorrection),
	entity.Command(correct),

	entity.Kind(pb.Kind_NAME, entity.WithoutLog(nameNumber)),
	entity.Command(claim),
	entity.Command(signUp),
	entity.Command(drop),
	entity.Command(replace),
	entity.Query(find),
	entity.Command(nameClaimed),
	entity.Command(nameDropped),
	entity.Query(checkChatName),
	entity.Command(claimChatName),
	entity.Before(beforeRegisterBot),
	entity.Before(beforeChangeBot),
	entity.Before(beforeSetBotProfile),
	entity.After(onAccountErased),
}}

var maxBioChars = policy.NewInt("max_bio_chars", 70, policy.Setting[int]{Unit: "code points", Min: 0, Max: 4096, Premium: true,
	About: "limits the length of a user's bio. The default matches Telegram."})

const (
	// maxAvatarBytes limits an avatar reference. It is enough for a long URL.
	maxAvatarBytes = 512
	// maxGenderChars limits the gender field to a few words.
	maxGenderChars = 40
	// minUsername and maxUsername limit the length of a username, as in Telegram.
	minUsername = 5
	maxUsername = 32
	// maxRelaxedUsername is the maximum length with relaxed_usernames, as in Easemob.
	maxRelaxedUsername = 64
)

// markSymbols are forbidden in names because they resemble the operator's badges (see package marks).
const markSymbols = "✓✔✅☑🗸🗹⍻⚠⛔🚫🛡🔰"

var owners = entity.OneRow[pb.NameOwner]()

func change(tx *entity.Tx, req *pb.ChangeProfileRequest) (*pb.ChangeProfileResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	return &pb.ChangeProfileResponse{}, update(tx, req)
}

// update stores the requested changes, if there are any.
func update(tx *entity.Tx, req *pb.ChangeProfileRequest) error {
	p, err := changed(tx, req)
	if err != nil {
		return err
	}
	if old, _ := user.Profiles.Get(tx); !proto.Equal(old, p) {
		user.Profiles.Put(tx, p)
		tx.Emit(&pb.ProfileChanged{})
	}
	return nil
}

// createUser implements Users.Create.
func createUser(tx *entity.Tx, req *pb.CreateUserRequest) (resp *pb.CreateUserResponse, err error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	resp = &pb.CreateUserResponse{Created: user.SignUp(tx)}
	if req.FirstName != nil || req.LastName != nil || req.Avatar != nil || len(req.CustomFields) > 0 {
		err = update(tx, &pb.ChangeProfileRequest{FirstName: req.FirstName, LastName: req.LastName, Avatar: req.Avatar, CustomFields: req.CustomFields})
	}
	return resp, err
}

// importUser implements Imports.User.
func importUser(tx *entity.Tx, req *pb.ImportUserRequest) (resp *pb.ImportUserResponse, err error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	tx.MarkImport()
	resp = &pb.ImportUserResponse{Created: user.SignUp(tx)}
	if resp.Created && req.FirstName+req.LastName != "" {
		tx.As(tx.Person(req.UserId), func() {
			_, err = change(tx, &pb.ChangeProfileRequest{FirstName: &req.FirstName, LastName: &req.LastName})
		})
	}
	return resp, err
}

// changed returns a copy of the profile with the requested changes, and an error if it is invalid.
func changed(v entity.Viewer, req *pb.ChangeProfileRequest) (*pb.Profile, error) {
	p := user.Profiles.Edit(v)
	// A bio can already be over the limit after premium expires. It then only must not grow.
	if limit := user.Limit(v, maxBioChars); utf8.RuneCountInString(req.GetBio()) > max(limit, utf8.RuneCountInString(p.Bio)) {
		return nil, errBioTooLong.With(limit)
	}
	if !user.GenderAndInterests.Of(v) {
		if req.GetGender() != "" {
			return nil, entity.ErrFieldInvalid.With("gender", "is turned off for this app")
		}
		p.Gender = ""
	}
	for _, set := range []struct{ to, from *string }{
		{&p.FirstName, req.FirstName}, {&p.LastName, req.LastName}, {&p.Bio, req.Bio}, {&p.Avatar, req.Avatar}, {&p.Gender, req.Gender},
		{&p.PhoneNumber, req.PhoneNumber},
	} {
		if set.from != nil {
			*set.to = *set.from
		}
	}
	if digits, ok := phonenumber.Parse(req.GetPhoneNumber()); ok {
		p.PhoneNumber = phonenumber.Format(digits)
	}
	var err error
	if p.CustomFields, err = mergeCustomFields(p.CustomFields, req.CustomFields); err != nil {
		return nil, err
	}
	return p, validate(v.Policy(), p)
}

func validate(pol *policy.Policy, p *pb.Profile) error {
	switch {
	case p.FirstName == "":
		return errFirstNameRequired
	case len(p.Avatar) > maxAvatarBytes:
		return entity.ErrFieldTooLarge.With("avatar", maxAvatarBytes)
	case strings.ContainsFunc(p.Avatar, unicode.IsControl):
		return entity.ErrFieldInvalid.With("avatar", "must not contain control characters")
	case strings.ContainsFunc(p.Bio, func(r rune) bool { return unicode.IsControl(r) && r != '\n' }):
		return errInvalidBio
	case utf8.RuneCountInString(p.Gender) > maxGenderChars:
		return errGenderTooLong.With(maxGenderChars)
	case strings.ContainsFunc(p.Gender, unicode.IsControl):
		return entity.ErrFieldInvalid.With("gender", "must not contain control characters")
	case strings.ContainsAny(p.FirstName+p.LastName, markSymbols):
		return errNameContainsBadge
	}
	return user.ValidateOwnNames(pol, p.FirstName, p.LastName)
}
