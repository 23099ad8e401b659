package httpserver

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestDrainPhases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d Drainer
		expect := func(when, path string, served, closed bool) {
			t.Helper()
			w := httptest.NewRecorder()
			admitted := d.Admit(w, httptest.NewRequest(http.MethodGet, path, nil))
			declined := w.Code == http.StatusServiceUnavailable && w.Header().Get("Retry-After") != ""
			if admitted != served || declined == served || (w.Header().Get("Connection") == "close") != closed {
				t.Errorf("%s, %s: admitted %v, status %d, %v", when, path, admitted, w.Code, w.Header())
			}
		}
		expect("before", "/v2/keys/a", true, false)
		go d.Drain(5 * time.Second)
		time.Sleep(4 * time.Second)
		expect("during the delay", "/v2/keys/a", true, true)
		time.Sleep(time.Second + rejectionTime/2)
		expect("after the delay", "/v2/keys/a", false, true)
		expect("after the delay", "/livez", true, true)
		time.Sleep(rejectionTime)
	})
}
