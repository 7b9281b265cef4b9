package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// This file uses the library's smtp.Client, not its mail.Client. In v0.8.1, that one leaves the connection open after some
// errors, ignores the context once it is connected, can't dial an IPv6 address, and sends to nobody if one recipient is rejected.

const (
	// mailTimeout is for the session until the email is sent. Relays look the client up, and some delay their greeting
	// on purpose.
	mailTimeout = 30 * time.Second
	// acceptTimeout is for the reply to the email, which a relay may scan first. It probably delivers the email even
	// if we give up, so a retry would send a copy.
	acceptTimeout = 5 * time.Minute
	// quitTimeout is for the rest of the session.
	quitTimeout = 5 * time.Second
	// maxMailReplies is how many bytes a mail server may send in a session, including its certificates.
	maxMailReplies = 1 << 20
)

// mailStep is a part of a session, which its errors name.
type mailStep string

const (
	stepConnect   mailStep = "connect"
	stepTLS       mailStep = "start TLS"
	stepLogin     mailStep = "log in"
	stepSender    mailStep = "name the sender"
	stepRecipient mailStep = "name a recipient"
	stepData      mailStep = "send the email"
)

// dialer opens the connection to a mail server.
type dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// mailSession delivers one mail.
type mailSession struct {
	dialer   dialer
	target   config.Target
	server   *url.URL
	roots    *x509.CertPool // for a target without its own CA; nil for the system's
	client   *smtp.Client
	skipsTLS bool        // because STARTTLS has failed
	timeout  *time.Timer // ends the session

	step     mailStep
	accepted bool     // for at least one recipient
	deferred []string // the recipients with a temporary error
	reply    string   // to the accepted mail
}

// sendMail is post for a mail. If only some recipients are rejected, it returns an error, but the answer is partial.
func sendMail(ctx context.Context, transport http.RoundTripper, t config.Target, message []byte) (Answer, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start, timeout := time.Now(), time.AfterFunc(mailTimeout, cancel)
	defer timeout.Stop()
	server, err := url.Parse(t.URL)
	if err != nil {
		return Answer{}, errors.New("invalid URL")
	}

	s := mailSession{dialer: new(net.Dialer), target: t, server: server, step: stepConnect, timeout: timeout}
	own, dials := transport.(dialer)
	if dials {
		s.dialer = own
	}
	if network, isCompany := transport.(companyNetwork); isCompany {
		s.roots = network.Roots()
	}
	err = s.run(ctx, message)
	mayUsePlainText := server.User == nil && !s.needsTLS()
	hasTLSFailed := err != nil && s.step == stepTLS && ctx.Err() == nil
	if hasTLSFailed && mayUsePlainText {
		s.step, s.skipsTLS = stepConnect, true
		err = s.run(ctx, message)
	}
	clean := func(text string) string { return mailSecretsOf(server).hide(plainText(text)) }
	if err == nil {
		return Answer{Status: 250, Body: clean(s.reply)}, nil
	}

	answer := Answer{step: s.step, partial: s.accepted, deferred: s.deferred}
	reply, isReply := errors.AsType[*textproto.Error](err)
	switch {
	case isReply:
		answer.Status, answer.Body = reply.Code, clean(shorten(reply.Msg, maxAnswer))
		return answer, fmt.Errorf("%s: SMTP status %d", s.step, reply.Code)
	case ctx.Err() != nil:
		return answer, fmt.Errorf("%s: no answer within %s", s.step, time.Since(start).Round(time.Second))
	}
	return answer, fmt.Errorf("%s: %s", s.step, shorten(clean(shorten(err.Error(), maxAnswer)), maxError))
}

func (s *mailSession) run(ctx context.Context, message []byte) error {
	port := cmp.Or(s.server.Port(), map[string]string{"smtp": "25", "smtps": "465"}[s.server.Scheme])
	conn, err := s.dialer.DialContext(ctx, "tcp", net.JoinHostPort(s.server.Hostname(), port))
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	err = s.greet(ctx, limitedConn{conn, io.LimitReader(conn, maxMailReplies)})
	if err != nil {
		return err
	}
	err = s.startTLS()
	if err != nil {
		return err
	}
	err = s.logIn()
	if err != nil {
		return err
	}
	return s.send(message)
}

// needsTLS reports whether the session must have TLS with a verified certificate. That holds for each password that leaves
// this machine. Other sessions are encrypted if the server offers that, with any certificate, as between mail servers:
// a relay often has a self-signed one.
func (s *mailSession) needsTLS() bool {
	exposesPassword := s.server.User != nil && !loopback.Is(s.server.Hostname())
	return s.server.Scheme == "smtps" || s.target.CA != nil || exposesPassword
}

func (s *mailSession) tlsConfig() *tls.Config {
	return &tls.Config{ServerName: s.server.Hostname(), RootCAs: cmp.Or(s.target.CA, s.roots), InsecureSkipVerify: !s.needsTLS()}
}

func (s *mailSession) greet(ctx context.Context, conn net.Conn) (err error) {
	if s.server.Scheme == "smtps" {
		s.step = stepTLS
		secured := tls.Client(conn, s.tlsConfig())
		err = secured.HandshakeContext(ctx)
		if err != nil {
			return err
		}
		s.step, conn = stepConnect, secured
	}

	s.client, err = smtp.NewClient(conn, s.server.Hostname())
	if err != nil {
		return err
	}
	s.client.SkipSMTPUTF8(true) // the mail is ASCII, and a relay would demand the extension from the next server
	return s.client.Hello(greetingName(mailHost(), conn.LocalAddr()))
}

// greetingName returns the argument of EHLO. RFC 5321 requires a fully qualified host name, or else the address in brackets.
func greetingName(host string, local net.Addr) string {
	if strings.Contains(host, ".") && net.ParseIP(host) == nil {
		return host
	}
	ip := net.IPv4(127, 0, 0, 1)
	if tcp, ok := local.(*net.TCPAddr); ok {
		ip = tcp.IP
	}
	if ip.To4() == nil {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}

func (s *mailSession) startTLS() error {
	if s.server.Scheme == "smtps" || s.skipsTLS {
		return nil
	}
	s.step = stepTLS
	isOffered, _ := s.client.Extension("STARTTLS")
	switch {
	case isOffered:
		return s.client.StartTLS(s.tlsConfig())
	case s.needsTLS():
		return errors.New("the server offers no STARTTLS, which a password or ca_file requires")
	}
	return nil
}

func (s *mailSession) logIn() error {
	if s.server.User == nil {
		return nil
	}
	s.step = stepLogin
	user, host := s.server.User.Username(), s.server.Hostname()
	password, _ := s.server.User.Password()
	_, offer := s.client.Extension("AUTH")
	methods := strings.Fields(strings.ToUpper(offer))
	switch {
	case slices.Contains(methods, "PLAIN"):
		return s.client.Auth(smtp.PlainAuth("", user, password, host, !s.needsTLS()))
	case slices.Contains(methods, "LOGIN"):
		return s.client.Auth(smtp.LoginAuth(user, password, host, !s.needsTLS()))
	}
	return errors.New("the server offers neither AUTH PLAIN nor AUTH LOGIN")
}

// send delivers to the recipients that the server accepts, so that one closed mailbox doesn't silence the others.
func (s *mailSession) send(message []byte) error {
	s.step = stepSender
	err := s.client.Mail("<" + senderOf(s.target) + ">")
	if err != nil {
		return err
	}

	s.step = stepRecipient
	var rejections []error
	for _, address := range s.target.To {
		err = s.client.Rcpt("<" + address + ">")
		reply, isReply := errors.AsType[*textproto.Error](err)
		switch {
		case isReply:
			rejections = append(rejections, &textproto.Error{Code: reply.Code, Msg: address + ": " + reply.Msg})
			if reply.Code/100 == 4 {
				s.deferred = append(s.deferred, address)
			}
		case err != nil:
			return err
		}
	}
	if len(rejections) == len(s.target.To) {
		return errors.Join(rejections...)
	}

	s.step = stepData
	err = s.write(message)
	if err != nil {
		return err
	}
	_ = s.client.Quit() // the server has the mail, so an error must not repeat it
	s.step, s.accepted = stepRecipient, true
	return errors.Join(rejections...)
}

func (s *mailSession) write(message []byte) error {
	data, err := s.client.Data()
	if err != nil {
		return err
	}
	_, err = data.Write(message)
	if err != nil {
		return err
	}
	s.timeout.Reset(acceptTimeout)
	err = data.Close()
	s.timeout.Reset(quitTimeout)
	closer, hasReply := data.(*smtp.DataCloser)
	if hasReply {
		s.reply = shorten(closer.ServerResponse(), maxAnswer)
	}
	return err
}

// limitedConn is a connection that reads through a limit.
type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(p []byte) (int, error) { return c.limited.Read(p) }

// mailSecretsOf returns the password in all forms that a server has seen. It leaves out the host, which errors of TLS need.
func mailSecretsOf(server *url.URL) (s secrets) {
	password, hasPassword := server.User.Password()
	if !hasPassword {
		return nil
	}
	plain := "\x00" + server.User.Username() + "\x00" + password
	encoded := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for _, text := range []string{password, plainText(password), encoded(password), encoded(plain)} {
		lower := lowerASCII(text)
		size := min(secretPiece, len(lower))
		for i := 0; size > 0 && i+size <= len(lower); i++ {
			s = append(s, lower[i:i+size])
		}
	}
	return s
}

// mailAdvice is Advice for a mail.
func (a Answer) mailAdvice() string {
	const reload = " Correct the receiver" + whereToChange
	switch {
	case a.partial && a.Status/100 != 5:
		return "The other recipients got the email, and this one is retried for about 20 minutes. Check the mail server's log."
	case a.partial:
		return "The other recipients got the email. Check the rejected address in the to setting." + reload
	case a.Status/100 == 4:
		return "Wait: the mail server reports a temporary error. If that continues, check its log."
	case a.step == stepConnect:
		return "Check that the mail server is up and that Ticketing can reach it without a proxy. " +
			"Port 465 needs smtps://, and ports 25 and 587 need smtp://."
	case a.step == stepTLS:
		return "Check that the mail server has TLS on this port, and that its certificate has the URL's host name. " +
			"For a private CA, set ca_file, or outbound.ca in cluster.toml." + reload
	case a.step == stepLogin:
		return "Check the user and the password in the URL. Leave them out for a relay that needs none." + reload
	case a.step == stepSender, a.step == stepRecipient:
		return "Check the from and to settings, and whether the mail server relays for this host or needs a password." + reload
	}
	return "The mail server didn't accept the email. Check its log."
}
