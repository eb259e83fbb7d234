package bots

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxShortDescriptionChars matches Telegram's limit.
const maxShortDescriptionChars = 120

func setProfile(tx *entity.Tx, req *pb.SetBotProfileRequest) (*pb.SetBotProfileResponse, error) {
	old, err := user.RequireBot(tx)
	if err != nil {
		return nil, err
	}
	bot := proto.CloneOf(old)
	settings := bot.Info.Settings
	if req.Name != nil {
		settings.Name = *req.Name
	}
	if req.Description != nil {
		settings.Description = *req.Description
	}
	if req.ShortDescription != nil {
		bot.Bio = *req.ShortDescription
	}
	if err := cmp.Or(validateDescription(settings), conversation.ValidateTextField("short_description", bot.Bio, maxShortDescriptionChars)); err != nil {
		return nil, err
	}
	if !proto.Equal(old, bot) { // Many bots set their profile every time they start.
		putBot(tx, bot)
	}
	return &pb.SetBotProfileResponse{}, nil
}
