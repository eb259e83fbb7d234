package server_test

import "testing"

func TestDiagnostics_TotalsSurviveRestart(t *testing.T) {
	t.Parallel()
	const report = `{"counts":[{"platform":"IOS","metric":"CRASH_OTHER","count":2}]}`
	dir := t.TempDir()
	s := startServer(t, dir)
	ann := s.clientFor(t, "ann")
	ann.tryCall("Diagnostics.Report", report).Want(t, 403, "diagnostics_consent_required")
	ann.call("Consents.Give", `{"purpose":"diagnostics","version":1}`)
	for range 3 {
		ann.tryCall("Diagnostics.Report", report).Want(t, 200, "")
	}
	ann.call("Consents.Withdraw", `{"purpose":"diagnostics"}`)
	ann.tryCall("Diagnostics.Report", report).Want(t, 403, "diagnostics_consent_required")
	for range 30 {
		ann.tryCall("Diagnostics.Report", report)
	}
	ann.tryCall("Diagnostics.Report", report).Want(t, 413, "too_many_diagnostic_reports")
	s.Close(t)

	_, totals := startServer(t, dir).openConsole(t).tryRequest("/admin/diagnostics", `{"days":2}`)
	wantContains(t, "the totals", totals, `"count":6}`)
}
