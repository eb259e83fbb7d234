package loadtest

// A TribeReport is the result of a load of a tribe. A missing frame, too many of them, or somebody who stays in a thread
// after a ban ends the load. CPU times are those of the whole process, in µs.
type TribeReport struct {
	CPUPerJoin    float64 `json:"server_cpu_us_per_join"`    // of a new user
	CPUPerSession float64 `json:"server_cpu_us_per_session"` // to connect, and to subscribe three times

	Message       SendingReport `json:"message"` // in a group of those who are online
	Post          SendingReport `json:"post"`
	CPUPerComment float64       `json:"server_cpu_us_per_comment"` // while nobody is online

	Comments     int     `json:"comments"` // in the busy thread
	Seconds      float64 `json:"seconds"`  // until its last signal
	Cores        float64 `json:"cores"`    // that the server has used meanwhile
	FewestFrames int64   `json:"fewest_frames_of_a_reader"`
	MostFrames   int64   `json:"most_frames_of_a_reader"`

	PostsPage    PageReport `json:"page_of_posts"`
	CommentsPage PageReport `json:"page_of_comments"`

	// The feed of somebody in feedPlaces places.
	FeedPage  PageReport `json:"first_page_of_feed"`
	LaterPage PageReport `json:"later_page_of_feed"` // when all places have newer posts
	FoundPage PageReport `json:"page_of_discovery"`

	// From the call until the person's session has lost the thread.
	BanMs   float64 `json:"ban_ms"`
	LeaveMs float64 `json:"leave_ms"`
	BlockMs float64 `json:"block_ms"`
}

// A SendingReport says what a message or a post costs.
type SendingReport struct {
	CPU            float64 `json:"server_cpu_us"` // while nobody is online
	CPUPerReceiver float64 `json:"server_cpu_us_per_receiver"`
}

// A PageReport is about pages of a list.
type PageReport struct {
	Items int     `json:"items"`
	CPU   float64 `json:"server_cpu_us"`
	P50Ms float64 `json:"p50_ms"`
	P99Ms float64 `json:"p99_ms"`
}

// rows adds the lines for people.
func (r *TribeReport) rows(row func(name, format string, args ...any)) {
	page := func(name string, p PageReport) {
		row(name, "%.0f µs of CPU for %d, after %.2f ms (median), %.2f ms (99 %%)", p.CPU, p.Items, p.P50Ms, p.P99Ms)
	}
	row("joining", "%.0f µs of CPU a person", r.CPUPerJoin)
	row("coming online", "%.0f µs of CPU a person, with three subscriptions", r.CPUPerSession)
	row("message in a group", "%.1f µs of CPU, and %.2f µs for each receiver", r.Message.CPU, r.Message.CPUPerReceiver)
	row("post", "%.1f µs of CPU, and %.2f µs for each receiver", r.Post.CPU, r.Post.CPUPerReceiver)
	row("times the message", "%.2f, and %.2f for each receiver (goal: 1)", r.Post.CPU/r.Message.CPU, r.Post.CPUPerReceiver/r.Message.CPUPerReceiver)
	row("comment", "%.1f µs of CPU", r.CPUPerComment)
	row("busy thread", "%d comments in %.0f s took %.1f %% of a core", r.Comments, r.Seconds, 100*r.Cores)
	row("frames for each reader", "%d to %d: %.2f a second at most (goal: 1)", r.FewestFrames, r.MostFrames, float64(r.MostFrames)/r.Seconds)
	page("page of posts", r.PostsPage)
	page("page of comments", r.CommentsPage)
	page("feed of 300 places", r.FeedPage)
	page("a later page of it", r.LaterPage)
	page("page of discovery", r.FoundPage)
	row("out of the thread after", "%.0f ms (banned), %.0f ms (left), %.0f ms (blocked) (goal: 1000)", r.BanMs, r.LeaveMs, r.BlockMs)
}
