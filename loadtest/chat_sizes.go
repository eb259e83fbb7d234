package loadtest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxChatSizes limits the entries of ChatSizes. Each adds a chat to every user.
	maxChatSizes = 10
	// shareTolerance is how far the sum of the shares may be from 100%, so that three times 33.3% is valid.
	shareTolerance = 0.005
)

// A ChatSize is a kind of chat, and its part of the traffic.
type ChatSize struct {
	Members int     // 2 means direct conversations
	Share   float64 // of all messages, from 0 to 1
}

// ChatSizes splits a workload's messages among chats of different sizes.
type ChatSizes []ChatSize

// chatSizes returns p.ChatSizes, or by default direct conversations and small, medium and large groups.
func (p Plan) chatSizes() ChatSizes {
	if p.ChatSizes != nil {
		return p.ChatSizes
	}
	return ChatSizes{{2, 0.6}, {5, 0.25}, {25, 0.12}, {p.Members, 0.03}}
}

// UnmarshalText parses one size, such as "3", or sizes with their shares, such as "2:70%, 10:30%". It sorts the
// result by size.
func (c *ChatSizes) UnmarshalText(text []byte) error {
	entries := strings.Split(string(text), ",")
	if len(entries) > maxChatSizes {
		return fmt.Errorf("there are %d sizes; at most %d are allowed", len(entries), maxChatSizes)
	}
	var sizes ChatSizes
	total := 0.0
	for _, entry := range entries {
		size, err := parseChatSize(entry)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(sizes, func(s ChatSize) bool { return s.Members == size.Members }) {
			return fmt.Errorf("the size %d is listed twice", size.Members)
		}
		sizes = append(sizes, size)
		total += size.Share
	}
	if math.Abs(total-1) > shareTolerance {
		return fmt.Errorf("the shares add up to %.4g%% instead of 100%%", 100*total)
	}
	slices.SortFunc(sizes, func(a, b ChatSize) int { return cmp.Compare(a.Members, b.Members) })
	*c = sizes
	return nil
}

func parseChatSize(entry string) (ChatSize, error) {
	size, share, hasShare := strings.Cut(entry, ":")
	members, err := strconv.Atoi(strings.TrimSpace(size))
	if err != nil || members < 2 || members > WatchedAbove {
		return ChatSize{}, fmt.Errorf("the size %q is not a number from 2 to %d", strings.TrimSpace(size), WatchedAbove)
	}
	if !hasShare {
		return ChatSize{members, 1}, nil
	}
	percent, err := strconv.ParseFloat(strings.Trim(share, " %"), 64)
	if valid := err == nil && percent >= 0 && percent <= 100; !valid {
		return ChatSize{}, fmt.Errorf("the share %q is not a percentage from 0 to 100", strings.TrimSpace(share))
	}
	return ChatSize{members, percent / 100}, nil
}

// String returns c in the format of UnmarshalText.
func (c ChatSizes) String() string {
	var entries []string
	for _, size := range c {
		entries = append(entries, fmt.Sprintf("%d:%.4g%%", size.Members, 100*size.Share))
	}
	return strings.Join(entries, ",")
}
