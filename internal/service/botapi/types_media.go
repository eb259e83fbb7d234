package botapi

// FileInfo contains the fields that all types of files share.
type FileInfo struct {
	FileID       string `json:"file_id"`
	FileUniqueID string `json:"file_unique_id"`
	FileSize     uint64 `json:"file_size,omitempty"`
}

// A File is a file that a bot can download from /file/bot<token>/<FilePath>.
type File struct {
	FileInfo
	FilePath string `json:"file_path"`
}

// A PhotoSize is a photo or one of its thumbnails.
type PhotoSize struct {
	FileInfo
	Width  uint32 `json:"width"`
	Height uint32 `json:"height"`
}

// A Document is a file of any format.
type Document struct {
	FileInfo
	Thumbnail *PhotoSize `json:"thumbnail,omitempty"`
	FileName  string     `json:"file_name,omitempty"`
	MimeType  string     `json:"mime_type,omitempty"`
}

// A Video is a video or an animation. Its duration is in seconds.
type Video struct {
	Document
	Width    uint32 `json:"width"`
	Height   uint32 `json:"height"`
	Duration int64  `json:"duration"`
}

// An Audio is music or a voice message. Its duration is in seconds.
type Audio struct {
	Document
	Duration  int64  `json:"duration"`
	Title     string `json:"title,omitempty"`
	Performer string `json:"performer,omitempty"`
}

// A Sticker is an image without a background.
type Sticker struct {
	FileInfo
	Type       string `json:"type"`
	Width      uint32 `json:"width"`
	Height     uint32 `json:"height"`
	IsAnimated bool   `json:"is_animated"`
	IsVideo    bool   `json:"is_video"`
	Emoji      string `json:"emoji,omitempty"`
	SetName    string `json:"set_name,omitempty"`
}

// UserProfilePhotos lists the sizes of each profile photo.
type UserProfilePhotos struct {
	TotalCount int           `json:"total_count"`
	Photos     [][]PhotoSize `json:"photos"`
}

// A Location is a point on the map. Its accuracy is in meters.
type Location struct {
	Latitude           float64 `json:"latitude"`
	Longitude          float64 `json:"longitude"`
	HorizontalAccuracy uint32  `json:"horizontal_accuracy,omitempty"`
}

// A Contact is a name and a phone number.
type Contact struct {
	PhoneNumber string `json:"phone_number"`
	FirstName   string `json:"first_name"`
	UserID      int64  `json:"user_id,omitempty"`
}

// A Poll is a poll or quiz with its results. Option IDs start at 0. Older libraries read CorrectOptionID.
type Poll struct {
	ID                    string       `json:"id"`
	Question              string       `json:"question"`
	Options               []PollOption `json:"options"`
	TotalVoterCount       uint32       `json:"total_voter_count"`
	IsClosed              bool         `json:"is_closed"`
	IsAnonymous           bool         `json:"is_anonymous"`
	Type                  string       `json:"type"`
	AllowsMultipleAnswers bool         `json:"allows_multiple_answers"`
	AllowsRevoting        bool         `json:"allows_revoting"`
	MembersOnly           bool         `json:"members_only"`
	CorrectOptionIDs      []uint32     `json:"correct_option_ids,omitempty"`
	CorrectOptionID       *uint32      `json:"correct_option_id,omitempty"`
	Explanation           string       `json:"explanation,omitempty"`
	OpenPeriod            int64        `json:"open_period,omitempty"`
	CloseDate             int64        `json:"close_date,omitempty"`
}

// A PollOption is an answer that users can choose.
type PollOption struct {
	PersistentID string `json:"persistent_id"`
	Text         string `json:"text"`
	VoterCount   uint32 `json:"voter_count"`
}

// A PollAnswer is a vote. It has no options if the user retracted it.
type PollAnswer struct {
	PollID              string   `json:"poll_id"`
	User                *User    `json:"user"`
	OptionIDs           []uint32 `json:"option_ids"`
	OptionPersistentIDs []string `json:"option_persistent_ids"`
}

// A MessageID is the result of copyMessage.
type MessageID struct {
	MessageID int64 `json:"message_id"`
}
