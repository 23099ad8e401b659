//go:build e2e

package console_test

// This file starts Firefox, and exchanges messages of WebDriver BiDi with it (https://w3c.github.io/webdriver-bidi/).

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"github.com/gorilla/websocket"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// firefoxPreferences send all that is not for loopback to a closed port, and give a window without a screen the focus.
const firefoxPreferences = `user_pref("network.proxy.type", 1);
user_pref("network.proxy.socks", "127.0.0.1");
user_pref("network.proxy.socks_port", 1);
user_pref("network.proxy.socks5_remote_dns", true);
user_pref("network.proxy.failover_direct", false);
user_pref("network.proxy.allow_bypass", false);
user_pref("focusmanager.testmode", true);
user_pref("ui.prefersReducedMotion", 1);
user_pref("layout.css.prefers-color-scheme.content-override", 1);
user_pref("browser.download.alwaysOpenPanel", false);
`

// bidiMessage is the response to a command, or with a Method an event.
type bidiMessage struct {
	ID             int
	Method         string
	Error, Message string
	Result, Params json.RawMessage
}

// bidiBrowser is Firefox with one session.
type bidiBrowser struct {
	once    sync.Once
	err     error
	profile string
	process *launch.Process

	mu        sync.Mutex // guards the fields below, and writes to conn
	conn      *websocket.Conn
	lastID    int
	waiting   map[int]chan bidiMessage
	listeners map[string]func(method string, event json.RawMessage) // by tab
}

var firefox = bidiBrowser{waiting: map[int]chan bidiMessage{}, listeners: map[string]func(string, json.RawMessage){}}

func (b *bidiBrowser) start(program string) (err error) {
	if b.profile, err = os.MkdirTemp("", "witan-firefox-"); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(b.profile, "user.js"), []byte(firefoxPreferences), 0o600); err != nil {
		return err
	}
	cmd := exec.Command(program, "--headless", "--no-remote", "--profile", b.profile, "--remote-debugging-port", "0")
	cmd.Env = append(os.Environ(), "HOME="+b.profile)
	if b.process, err = launch.Start(cmd, filepath.Join(b.profile, "log")); err != nil {
		return err
	}
	var address string
	if err := poll.For(3*patience, func() error {
		if address = regexp.MustCompile(`ws://[\w.]+:\d+`).FindString(b.process.Log()); address == "" {
			return errors.New("it does not listen: " + b.process.Log())
		}
		return nil
	}); err != nil {
		return err
	}
	if b.conn, _, err = websocket.DefaultDialer.Dial(address+"/session", nil); err != nil {
		return err
	}
	go b.receive()
	return errors.Join(
		b.call("session.new", params{"capabilities": params{"alwaysMatch": params{"unhandledPromptBehavior": params{"default": "accept", "file": "dismiss"}}}}, nil),
		b.call("session.subscribe", params{"events": []string{
			"log.entryAdded", "network.beforeRequestSent", "network.responseStarted", "browsingContext.userPromptOpened",
		}}, nil))
}

func (b *bidiBrowser) stop() {
	if b.process != nil {
		b.process.Kill()
		_ = os.RemoveAll(b.profile)
	}
}

func (b *bidiBrowser) receive() {
	for {
		var m bidiMessage
		if b.conn.ReadJSON(&m) != nil {
			return
		}
		var from struct {
			Context string
			Source  struct{ Context string }
		}
		_ = json.Unmarshal(m.Params, &from) // a response has none
		b.mu.Lock()
		response, listener := b.waiting[m.ID], b.listeners[from.Context+from.Source.Context]
		delete(b.waiting, m.ID)
		b.mu.Unlock()
		if response != nil {
			response <- m
		} else if listener != nil {
			listener(m.Method, m.Params)
		}
	}
}

// call sends a command. result may be nil.
func (b *bidiBrowser) call(method string, with params, result any) error {
	response := make(chan bidiMessage, 1)
	b.mu.Lock()
	b.lastID++
	b.waiting[b.lastID] = response
	err := b.conn.WriteJSON(params{"id": b.lastID, "method": method, "params": with})
	b.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case m := <-response:
		if m.Error != "" {
			return fmt.Errorf("%s: %s: %s", method, m.Error, m.Message)
		}
		if result == nil {
			return nil
		}
		return json.Unmarshal(m.Result, result)
	case <-time.After(patience):
		return fmt.Errorf("%s: no response", method)
	}
}
