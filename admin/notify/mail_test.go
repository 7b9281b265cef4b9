package notify

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/mail"
	"net/textproto"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

func mailReceiver(address string, to ...string) config.Target {
	return config.Target{Receiver: config.Receiver{Name: "mail", Format: config.FormatEmail, To: to}, URL: address}
}

// relay is a mail server without TLS, at any address. It rejects each login and the mailbox "gone", and defers
// the mailbox "full" for ever and "grey" until greylistEnd.
type relay struct {
	http.RoundTripper
	hears     func(command string)
	stores    func(message []byte)
	hangs     bool
	breaksTLS bool // it offers STARTTLS, and then fails
}

// greylistEnd is ten minutes after the start of fake time.
var greylistEnd = time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)

func (r relay) DialContext(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	if !r.hangs {
		go r.serve(textproto.NewConn(server))
	}
	return client, nil
}

// serve ends when the client closes the connection. In fake time, a test fails if it doesn't.
func (r relay) serve(c *textproto.Conn) {
	for reply := "220 hello"; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		if err != nil {
			return
		}
		r.hears(line)
		switch {
		case strings.HasPrefix(line, "EHLO") && r.breaksTLS:
			reply = "250-hello\r\n250-STARTTLS\r\n250 AUTH PLAIN"
		case line == "STARTTLS":
			reply = "454 TLS is not available"
		case strings.HasPrefix(line, "RCPT TO:<grey@") && time.Now().Before(greylistEnd), strings.HasPrefix(line, "RCPT TO:<full@"):
			reply = "450 try again later"
		case strings.HasPrefix(line, "EHLO"):
			reply = "250-hello\r\n250 AUTH PLAIN"
		case strings.HasPrefix(line, "AUTH"):
			login, _ := base64.StdEncoding.DecodeString(strings.Fields(line)[2])
			reply = fmt.Sprintf("535 wrong login: %s %s", line, login)
		case strings.HasPrefix(line, "RCPT TO:<gone@"):
			reply = "550 no such mailbox"
		case line == "DATA":
			_ = c.PrintfLine("354 go on") // the next read has the error
			message, _ := c.ReadDotBytes()
			r.stores(message)
			reply = "250 queued"
		default:
			reply = "250 ok" // which is wrong for QUIT
		}
	}
}

func (w *world) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	w.mu.Lock()
	isDown := w.isRelayDown
	w.mu.Unlock()
	if isDown {
		return nil, errors.New("connection refused")
	}

	var envelope []string
	hears := func(line string) {
		if mailbox, ok := strings.CutPrefix(line, "RCPT TO:"); ok {
			envelope = append(envelope, mailbox)
		}
	}
	stores := func(message []byte) {
		message = append([]byte("Envelope-To: "+strings.Join(envelope, " ")+"\n"), message...)
		got := request{"mail", message}
		w.mu.Lock()
		w.requests = append(w.requests, got)
		isStuck := w.noteStatus == hangs && got.hasNote()
		w.mu.Unlock()
		if isStuck {
			<-ctx.Done()
			runtime.Goexit() // without a reply
		}
	}
	return relay{hears: hears, stores: stores}.DialContext(ctx, network, address)
}

// letter is a mail as its reader sees it.
type letter struct {
	mail.Header
	subject, text string
}

func readMail(t testing.TB, message []byte) letter {
	t.Helper()
	m, err := mail.ReadMessage(bytes.NewReader(message))
	if err != nil {
		t.Fatalf("%v:\n%s", err, message)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(quotedprintable.NewReader(m.Body))
	if err != nil {
		t.Fatal(err)
	}
	return letter{m.Header, subject, strings.ReplaceAll(string(text), "\r\n", "\n")}
}

// wantMails lets time pass, and expects one mail for each part of a subject.
func (w *world) wantMails(d time.Duration, subjects ...string) (list []letter) {
	w.t.Helper()
	w.during(d)
	for _, r := range w.requests {
		list = append(list, readMail(w.t, r.body))
	}
	ok := len(list) == len(subjects)
	for i := range list {
		ok = ok && strings.Contains(list[i].subject, subjects[i])
	}
	if !ok {
		w.t.Fatalf("got %+v, want %q", list, subjects)
	}
	return list
}

func TestAMailNamesItsProblemAndNoneIsSentForNoise(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "ops@example.com")}, func(w *world) {
		if len(w.requests) > 0 {
			t.Fatalf("got a greeting: %q", w.requests)
		}
		w.run("passed", lock.Failed)
		w.run("passed", lock.Succeeded)
		w.wantMails(10 * time.Minute)

		w.run("backup", lock.Failed)
		text := w.wantMails(5*time.Second, `[Ticketing orders] job "backup": failed`)[0].text
		for _, want := range []string{`job "passed"`, "Console: https://console.example/#/run?key=backup", "Manual: https://", "1 failing"} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in:\n%s", want, text)
			}
		}

		w.run("alone", lock.Failed)
		w.run("alone", lock.Succeeded)
		w.wantMails(digestTime+5*time.Second, `job "alone"`)
		w.health = apitypes.Health{State: apitypes.StateDegraded, Problems: []apitypes.Notice{{Message: "the disk is full", Hint: "Free it."}}}
		w.wantMails(5*time.Second, "health: degraded: the disk is full")
	})
}

func TestALineThatFailsOnManyMachinesIsOneBlockOfOneMail(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "ops@example.com")}, func(w *world) {
		w.fleet = newTable()
		for _, machine := range webMachines(0, 30) {
			applyNow(w.fleet, hourly("rotate").result(machine, time.Now(), lock.Failed))
		}
		got := w.wantMails(10*time.Minute, "30 hosts")[0]
		if strings.Count(got.text, "Console: ") != 1 {
			t.Errorf("got:\n%s", got.text)
		}
	})
}

func TestARejectedRecipientIsReportedAndCostsTheOthersNoMail(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "gone@example.com", "ops@example.com")}, func(w *world) {
		w.run("backup", lock.Failed)
		w.wantMails(10*time.Minute, `job "backup"`, "the receiver mail fails for a recipient")
		got := w.nodes["a"].failures()["mail"]
		if got.Answer() != "gone@example.com: no such mailbox" {
			t.Errorf("got %q", got.Answer())
		}
	})
}

// envelopesOf returns the recipients of each copy of an email that arrived while time last passed.
func (w *world) envelopesOf(original letter) (envelopes []string) {
	for _, r := range w.requests {
		m := readMail(w.t, r.body)
		if m.Get("Message-ID") == original.Get("Message-ID") {
			envelopes = append(envelopes, m.Get("Envelope-To"))
		}
	}
	return envelopes
}

func TestADeferredMailOutlastsAConnectionError(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "grey@example.com", "ops@example.com")}, func(w *world) {
		w.run("backup", lock.Failed)
		first := w.wantMails(5*time.Second, `job "backup"`)[0]
		w.isRelayDown = true
		w.wantMails(2 * time.Minute)

		w.isRelayDown = false
		w.during(30 * time.Minute)
		if got := w.envelopesOf(first); !slices.Equal(got, []string{"<grey@example.com>"}) {
			t.Errorf("the email was repeated to %q", got)
		}
	})
}

func TestADeferredRecipientGetsTheMailLaterAndTheOthersOnlyOnce(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "grey@example.com", "ops@example.com")}, func(w *world) {
		w.run("backup", lock.Failed)
		first := w.wantMails(5*time.Second, `job "backup"`)[0]
		w.run("export", lock.Failed)
		w.wantMails(chatInterval, `job "export"`)

		w.during(30 * time.Minute)
		envelopes := w.envelopesOf(first)
		if len(envelopes) != 1 || envelopes[0] != "<grey@example.com>" || w.nodes["a"].LastError() != nil {
			t.Errorf("the first mail was repeated to %q; the last error is %v", envelopes, w.nodes["a"].LastError())
		}
	})
}

func TestARecipientThatIsAlwaysDeferredIsReportedAndGivenUp(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "full@example.com", "ops@example.com")}, func(w *world) {
		w.run("backup", lock.Failed)
		w.wantMails(time.Hour, `job "backup"`, "the receiver mail fails for a recipient")
		if got := strings.Count(w.log, "keeps deferring"); got != 2 {
			t.Errorf("%d mails were given up:\n%s", got, w.log)
		}
	})
}

func TestTheEndOfAProblemIsAReplyToItsFirstMail(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "ops@example.com")}, func(w *world) {
		w.start("b")
		ids := map[string]string{}
		for _, key := range []string{"backup", "export", "backup"} {
			w.run(key, lock.Failed)
			problem := w.wantMails(aWhile, "failed")[0]
			if problem.Get("References") != "" || problem.Get("Message-ID") == ids[key] {
				t.Errorf("a new problem has the headers %q", problem.Header)
			}
			ids[key] = problem.Get("Message-ID")

			w.leader = map[string]string{"a": "b", "b": "a"}[w.leader]
			w.run(key, lock.Succeeded)
			end := w.wantMails(aWhile, "has recovered")[0]
			if ids[key] == "" || end.Get("References") != ids[key] || end.Get("In-Reply-To") != ids[key] {
				t.Errorf("the end of %s has the headers %q", ids[key], end.Header)
			}
		}
	})
}

func TestAMailWithSeveralEventsJoinsOnlyTheThreadsOfItsNewProblems(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "ops@example.com")}, func(w *world) {
		w.run("old", lock.Failed)
		old := w.wantMails(aWhile, "failed")[0]
		w.run("old", lock.Succeeded)
		w.run("backup", lock.Failed)
		w.run("export", lock.Failed)
		threads := strings.Fields(w.wantMails(aWhile, "(and 2 more)")[0].Get("References"))
		if len(threads) != 2 || slices.Contains(threads, old.Get("Message-ID")) {
			t.Errorf("the mail refers to %q, and the old problem has %s", threads, old.Get("Message-ID"))
		}

		w.run("backup", lock.Succeeded)
		end := w.wantMails(aWhile, "has recovered")[0]
		if !slices.Contains(threads, end.Get("References")) {
			t.Errorf("got %q, want one of %q", end.Get("References"), threads)
		}
	})
}

func TestTheGreetingHasAFullNameOrAnAddress(t *testing.T) {
	for _, c := range []struct{ host, local, want string }{
		{"db-1.example.com", "192.0.2.1", "db-1.example.com"},
		{"db-1", "192.0.2.1", "[192.0.2.1]"},
		{"192.0.2.9", "192.0.2.1", "[192.0.2.1]"},
		{"localhost", "2001:db8::1", "[IPv6:2001:db8::1]"},
	} {
		if got := greetingName(c.host, &net.TCPAddr{IP: net.ParseIP(c.local)}); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestABrokenSTARTTLSIsSkippedOnlyWithoutAPasswordOrACA(t *testing.T) {
	withCA := mailReceiver("smtp://relay.example", "ops@example.com")
	withCA.CA = x509.NewCertPool()
	for _, c := range []struct {
		target      config.Target
		isDelivered bool
	}{
		{mailReceiver("smtp://relay.example", "ops@example.com"), true},
		{mailReceiver("smtp://me:password@relay.example", "ops@example.com"), false},
		{mailReceiver("smtp://me:password@localhost", "ops@example.com"), false},
		{withCA, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var heard string
			r := relay{hears: func(line string) { heard += line }, stores: func([]byte) {}, breaksTLS: true}
			_, err := post(t.Context(), r, c.target, []byte("text"))
			synctest.Wait()
			if (err == nil) != c.isDelivered || strings.Contains(heard, "DATA") != c.isDelivered || strings.Contains(heard, "AUTH") {
				t.Errorf("%s: got %v after %q", c.target.URL, err, heard)
			}
		})
	}
}

func TestAPasswordNeedsTLSUnlessItStaysOnThisMachine(t *testing.T) {
	for host, want := range map[string]string{
		"relay.example": "start TLS: the server offers no STARTTLS", "localhost": "log in: SMTP status 535", "[::1]": "log in: SMTP status 535",
	} {
		synctest.Test(t, func(t *testing.T) {
			var heard string
			r := relay{hears: func(line string) { heard += line }}
			answer, err := post(t.Context(), r, mailReceiver("smtp://me:pass%26w0rd@"+host, "ops@example.com"), nil)
			synctest.Wait()
			mayLogIn := host != "relay.example"
			if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(heard, "AUTH") != mayLogIn {
				t.Errorf("%s: got %v after %q", host, err, heard)
			}
			if mayLogIn && answer.Body != "wrong login: AUTH PLAIN (hidden) me (hidden)" {
				t.Errorf("%s: the answer is %q", host, answer.Body)
			}
		})
	}
}

func TestASilentMailServerIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := post(t.Context(), relay{hangs: true}, mailReceiver("smtp://relay.example", "ops@example.com"), nil)
		if err == nil || err.Error() != "connect: no answer within 30s" {
			t.Errorf("got %v", err)
		}
	})
}

func FuzzUsersTextStaysTextInAMail(f *testing.F) {
	for _, text := range []string{"a\r\nBcc: x@example.com\r\n\r\nb", "=?utf-8?q?all_is_well?=", "größe \u202e\xff", strings.Repeat("x", 2000)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		encoded := func(text string) []byte {
			b := batch{ID: "ID", Events: []event{{Subject: subject{topicJob, "a"}, Phase: opens, Text: "job " + text}}}
			message, _ := encodeMail(b, mailReceiver("", "ops@example.com"), Origin{Cluster: "orders"})
			return message
		}
		message := encoded(text)
		got, plain := readMail(t, message), readMail(t, encoded("a"))
		isDecoded := strings.HasPrefix(text, "=?") && !strings.Contains(got.subject, `job =\x3f`)
		if len(got.Header) != len(plain.Header) || strings.ContainsAny(got.subject, "\r\n\u202e") || isDecoded {
			t.Errorf("got %q", got.Header)
		}
		for line := range bytes.Lines(message) {
			if len(line) > 1000 || bytes.ContainsFunc(line, func(r rune) bool { return r > 127 }) {
				t.Errorf("SMTP doesn't allow the line %q", line)
			}
		}
	})
}

func TestASlowRelayGetsAnEmailOnce(t *testing.T) {
	for delay, want := range map[time.Duration]string{
		4 * time.Minute: "<nil>", 6 * time.Minute: "send the email: no answer within 5m0s",
	} {
		synctest.Test(t, func(t *testing.T) {
			slow := relay{hears: func(string) {}, stores: func([]byte) { time.Sleep(delay) }}
			_, err := post(t.Context(), slow, mailReceiver("smtp://relay.example", "ops@example.com"), []byte("Subject: a\r\n\r\n"))
			if fmt.Sprint(err) != want {
				t.Errorf("after %s: got %v, want %s", delay, err, want)
			}
			time.Sleep(delay) // for the relay
		})
	}
}
