package groups

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// A chat checks that a username is available, and then claims it from the username's entity. If it loses a
// race between those two steps, it becomes private.

var maxUsernames = policy.NewInt("chat_usernames_per_day", 10, policy.Setting[int]{Unit: "usernames", Min: 1, Max: 1_000_000,
	About: "limits the number of usernames that one user can claim for groups and channels per day, to discourage squatting."})

func setUsername(tx *entity.Tx, req *pb.SetGroupUsernameRequest) (*pb.SetGroupUsernameResponse, error) {
	info, me, err := require(tx)
	if err == nil {
		err = conversation.RequireOwner(me)
	}
	switch {
	case err != nil || req.Username == info.Username:
	case req.Username == "":
		makePrivate(tx)
	default:
		err = makePublic(tx, req.Username)
	}
	return &pb.SetGroupUsernameResponse{}, err
}

func makePublic(tx *entity.Tx, username string) error {
	old := conversation.Of(tx)
	info := conversation.Info.Edit(tx)
	if err := requireMayPublish(tx); err != nil {
		return err
	}
	if _, err := entity.Ask[*pb.CheckChatNameResponse](tx, &pb.CheckChatNameRequest{Username: username, ConversationId: tx.Self().ID}); err != nil {
		return err
	}
	if !strings.EqualFold(old.Username, username) {
		if ok, err := user.SpendQuota(tx, "chat usernames", user.DailyQuota(maxUsernames.Of(tx)), 1); !ok {
			return cmp.Or[error](err, errTooManyChatUsernames)
		}
		releaseUsername(tx, info)
		tx.Tell(entity.Name(tx.Self().Tenant, username), &pb.ClaimChatNameRequest{Username: username, ConversationId: tx.Self().ID})
	}
	if old.Username == "" {
		info.PublicFrom = tx.Head().Seq + 1
	}
	if info.JoinRule == pb.JoinRule_INVITED {
		info.JoinRule = pb.JoinRule_OPEN
	}
	info.Username = username
	info.HistoryHidden = false
	saveSettings(tx, old, info)
	return nil
}

// requireMayPublish returns an error if the caller, who is the owner, may not make the chat public.
func requireMayPublish(tx *entity.Tx) error {
	switch info := conversation.Of(tx); {
	case info.Encrypted:
		return conversation.ErrEncryptedChatUnsupported
	case !conversation.PublicChats.Of(tx):
		return errPublicChatsDisabled
	case info.Type == pb.Conversation_TRIBE || info.ParentId != 0:
		return errTribeCannotHaveUsername
	case tx.Caller().IsTenant():
		return nil
	case !showsRoles(tx) && !conversation.MayShowAdmins(tx):
		return errGroupHasInactiveAdmins
	}
	me, err := entity.Ask[*pb.PersonStatusResponse](tx, &pb.PersonStatusRequest{UserId: tx.Caller().User})
	if me.GetMinor() {
		return errPublicChatAdultsOnly
	}
	return err
}

// makePrivate also requires an invitation to join, because every visitor knows the conversation's ID.
func makePrivate(tx *entity.Tx) {
	old := conversation.Of(tx)
	info := conversation.Info.Edit(tx)
	releaseUsername(tx, info)
	info.JoinRule = pb.JoinRule_INVITED
	saveSettings(tx, old, info)
}

// releaseUsername clears the username in info, if any, and notifies the username's entity.
func releaseUsername(tx *entity.Tx, info *pb.Conversation) {
	if info.Username != "" {
		tx.Tell(entity.Name(tx.Self().Tenant, info.Username), &pb.ClaimChatNameRequest{ConversationId: tx.Self().ID, Release: true})
		info.Username = ""
	}
}

func usernameLost(tx *entity.Tx, req *pb.GroupUsernameLostRequest) (*pb.GroupUsernameLostResponse, error) {
	if name := conversation.Of(tx).GetUsername(); name != "" && strings.EqualFold(name, req.Username) {
		makePrivate(tx)
	}
	return &pb.GroupUsernameLostResponse{}, nil
}

// onChatEnded releases the username of a chat that is dissolved or has lost its last member.
func onChatEnded[E proto.Message](tx *entity.Tx, _ E) error {
	if conversation.Of(tx).GetUsername() != "" {
		info := conversation.Info.Edit(tx)
		releaseUsername(tx, info)
		conversation.Info.Put(tx, info)
	}
	return nil
}

// onMemberExit runs before the member count changes.
func onMemberExit[E proto.Message](tx *entity.Tx, e E) error {
	if conversation.Of(tx).GetMembers() > 1 {
		return nil
	}
	return onChatEnded(tx, e)
}
