package bots

import (
	"cmp"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var maxBots = policy.NewInt("max_bots", 20, policy.Setting[int]{Unit: "bots", Min: 0, Max: 100, Premium: true,
	About: "limits the number of bots that a user can own. With 0, only the operator can create bots. The default matches Telegram."})

// maxDescriptionChars limits a bot's description, as in Telegram.
const maxDescriptionChars = 512

var (
	owned  = entity.TableBy[pb.OwnedBotKey]()  // on the owner
	listed = entity.TableBy[pb.ListedBotKey]() // on the tenant
)

// register runs on the username's entity, after the profiles feature has claimed the username.
func register(tx *entity.Tx, req *pb.RegisterBotRequest) (*pb.RegisterBotResponse, error) {
	if !user.BotsEnabled.Of(tx) {
		return nil, errBotsDisabled
	}
	if err := validateDescription(req.Settings); err != nil {
		return nil, err
	}
	if req.OwnerId != "" {
		if _, err := entity.Ask[*pb.CheckBotOwnerResponse](tx, &pb.CheckBotOwnerRequest{OwnerId: req.OwnerId}); err != nil {
			return nil, err
		}
	}
	id := user.NextBotID(tx, req.Username)
	user.BotGenerations.Put(tx, &pb.BotGeneration{Count: user.BotGenerations.Edit(tx).Count + 1})
	create := &pb.InitBotRequest{BotId: id, Bot: &pb.Bot{
		Info:    &pb.BotInfo{BotId: id, Username: req.Username, Settings: req.Settings},
		OwnerId: req.OwnerId, TokenHash: req.TokenHash, InsecureUrls: req.InsecureUrls,
	}}
	tx.Tell(tx.Person(id).Ref(), create)
	return &pb.RegisterBotResponse{Init: create}, nil
}

func validateDescription(settings *pb.BotSettings) error {
	return conversation.ValidateTextField("description", settings.GetDescription(), maxDescriptionChars)
}

func checkOwner(v *entity.View, req *pb.CheckBotOwnerRequest) (*pb.CheckBotOwnerResponse, error) {
	if entity.IsBot(req.OwnerId) {
		return nil, user.ErrNotFound.With(req.OwnerId)
	}
	return &pb.CheckBotOwnerResponse{}, cmp.Or(user.RequireKnown(v, req.OwnerId), requireRoomForBot(v))
}

func requireRoomForBot(v entity.Viewer) error {
	if limit := user.Limit(v, maxBots); owned.Count(v, nil) >= limit {
		return errTooManyBots.With(limit)
	}
	return nil
}

func initBot(tx *entity.Tx, req *pb.InitBotRequest) (*pb.InitBotResponse, error) {
	if user.Accounts.Has(tx) {
		return &pb.InitBotResponse{}, nil
	}
	// CreatedAt stays 0, as for any account that has never signed in, so a bot does not expire when idle.
	user.Accounts.Put(tx, &pb.Account{UserId: req.BotId, ClaimedAt: tx.Now().UnixMilli()})
	setAudience(tx, pb.Audience_EVERYBODY, pb.PrivacyAction_SEND_MESSAGE, pb.PrivacyAction_INVITE)
	setAudience(tx, pb.Audience_NOBODY, pb.PrivacyAction_FOLLOW)
	putBot(tx, req.Bot)
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.AddListedBotRequest{Bot: tx.Self().ID})
	if req.Bot.OwnerId != "" {
		tx.Tell(tx.Person(req.Bot.OwnerId).Ref(), &pb.AddOwnedBotRequest{BotId: req.BotId})
	}
	return &pb.InitBotResponse{}, nil
}

func setAudience(tx *entity.Tx, audience pb.Audience, actions ...pb.PrivacyAction) {
	for _, action := range actions {
		user.Rules.Put(tx, pb.PrivacyRuleKey{Act: uint32(action)}, &pb.PrivacyRule{Audience: audience})
	}
}

// putBot stores a bot, and copies its name and description to the profile that users see.
func putBot(tx *entity.Tx, bot *pb.Bot) {
	user.Bots.Put(tx, bot)
	user.Profiles.Put(tx, &pb.Profile{FirstName: bot.Info.Settings.Name, Bio: cmp.Or(bot.Bio, bot.Info.Settings.Description), Username: bot.Info.Username})
	tx.Emit(&pb.ProfileChanged{})
	tx.Emit(&pb.BotChanged{})
}

func addOwned(tx *entity.Tx, req *pb.AddOwnedBotRequest) (*pb.AddOwnedBotResponse, error) {
	bot := tx.Person(req.BotId)
	if requireRoomForBot(tx) != nil { // Concurrent registrations all passed checkOwner.
		tx.Tell(bot.Ref(), &pb.EraseAccountRequest{})
		return &pb.AddOwnedBotResponse{}, nil
	}
	owned.Put(tx, pb.OwnedBotKey{User: bot.Number}, &pb.OwnedBot{UserId: req.BotId})
	tx.Emit(&pb.OwnBotsChanged{})
	return &pb.AddOwnedBotResponse{}, nil
}

func addListed(tx *entity.Tx, req *pb.AddListedBotRequest) (*pb.AddListedBotResponse, error) {
	listed.Put(tx, pb.ListedBotKey{User: req.Bot}, &pb.ListedBot{})
	return &pb.AddListedBotResponse{}, nil
}

func list(v *entity.View, _ *pb.ListBotsRequest) (*pb.ListBotsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	var numbers []uint64
	for key := range owned.Scan(v, nil) {
		numbers = append(numbers, key.User)
	}
	resp := &pb.ListBotsResponse{Enabled: user.BotsEnabled.Of(v), MaxBots: uint32(user.Limit(v, maxBots))}
	for _, bot := range loadAll(v, numbers) {
		resp.Bots = append(resp.Bots, bot.Info)
	}
	return resp, nil
}

func listAll(v *entity.View, req *pb.ListAllBotsRequest) (*pb.ListAllBotsResponse, error) {
	after, limit, err := entity.ParsePage(v, req.Cursor, 0)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListAllBotsResponse{}
	var numbers []uint64
	for key := range listed.ScanAfter(v, nil, pb.ListedBotKey{User: after}) {
		numbers = append(numbers, key.User)
		if len(numbers) == limit {
			resp.Cursor = entity.Cursor(key.User)
			break
		}
	}
	resp.Bots = loadAll(v, numbers)
	return resp, nil
}

// loadAll returns the given bots, except those that have been deleted.
func loadAll(v *entity.View, numbers []uint64) []*pb.Bot {
	return withoutNils(entity.Each(v, numbers, func(number uint64) *pb.Bot {
		return entity.AskOptional[*pb.LoadBotResponse](v, &pb.LoadBotRequest{Bot: number}).GetBot()
	}))
}

func load(v *entity.View, _ *pb.LoadBotRequest) (*pb.LoadBotResponse, error) {
	bot, ok := user.Bots.Get(v)
	if !ok {
		return nil, user.ErrBotNotFound
	}
	var owner *pb.PersonStatusResponse // The owner's sanctions and loss of access also apply to their bots.
	if bot.OwnerId != "" {
		owner = entity.AskOptional[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: bot.OwnerId})
	}
	_, inactive := user.RequireBot(v)
	active := inactive == nil && !owner.GetSuspended() && !owner.GetProviderSessionEnded()
	return &pb.LoadBotResponse{Bot: bot, Active: active, Limited: user.IsLimited(v) || owner.GetLimited()}, nil
}

func get(v *entity.View, _ *pb.GetBotRequest) (*pb.GetBotResponse, error) {
	bot, err := user.RequireBot(v)
	return &pb.GetBotResponse{Bot: bot.GetInfo()}, err
}

func change(tx *entity.Tx, req *pb.ChangeBotRequest) (*pb.ChangeBotResponse, error) {
	if _, err := user.RequireBotOwner(tx); err != nil {
		return nil, err
	}
	if err := validateDescription(req.Settings); err != nil {
		return nil, err
	}
	bot := user.Bots.Edit(tx)
	bot.Info.Settings = req.Settings
	putBot(tx, bot)
	return &pb.ChangeBotResponse{}, nil
}

func setToken(tx *entity.Tx, req *pb.SetBotTokenRequest) (*pb.SetBotTokenResponse, error) {
	if _, err := user.RequireBotOwner(tx); err != nil {
		return nil, err
	}
	bot := user.Bots.Edit(tx)
	bot.TokenHash = req.TokenHash
	user.Bots.Put(tx, bot)
	tx.Emit(&pb.BotChanged{})
	return &pb.SetBotTokenResponse{}, nil
}

func remove(tx *entity.Tx, _ *pb.DeleteBotRequest) (*pb.DeleteBotResponse, error) {
	if _, err := user.RequireBotOwner(tx); err != nil {
		return nil, err
	}
	erase(tx)
	return &pb.DeleteBotResponse{}, nil
}

// erase stops this bot at once, and starts the erasure of its account.
func erase(tx *entity.Tx) {
	deactivate(tx)
	tx.Continue(&pb.EraseAccountRequest{})
}

// deactivate deletes the Bot row, if there is one, and removes the bot from both lists.
func deactivate(tx *entity.Tx) {
	bot, ok := user.Bots.Get(tx)
	if !ok {
		return
	}
	user.Bots.Delete(tx)
	tx.Emit(&pb.BotChanged{})
	user.PropagateErasure(tx, entity.TenantRef(tx.Self().Tenant))
	if bot.OwnerId != "" {
		user.PropagateErasure(tx, tx.Person(bot.OwnerId).Ref())
	}
}

// onAccountErased runs on both bots and owners.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	deactivate(tx)
	for _, bot := range owned.Scan(tx, nil) {
		user.PropagateErasure(tx, tx.Person(bot.UserId).Ref())
	}
	return nil
}

// beforeForgetRelation erases a bot whose owner was erased, or updates an owner whose bot was.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	if bot, ok := user.Bots.Get(tx); ok && tx.Person(bot.OwnerId).Number == req.User {
		erase(tx)
	}
	if key := (pb.OwnedBotKey{User: req.User}); owned.Has(tx, key) {
		owned.Delete(tx, key)
		tx.Emit(&pb.OwnBotsChanged{})
	}
	return nil
}

// beforeForgetOwner deletes a bot from the tenant's list. That entity has too many rows for the kernel's
// single erasure batch.
func beforeForgetOwner(tx *entity.Tx, req *pb.ForgetOwnerRequest) error {
	if key := (pb.ListedBotKey{User: req.User}); listed.Has(tx, key) {
		listed.Delete(tx, key)
	}
	return nil
}
