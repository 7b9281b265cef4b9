package wire

import (
	"encoding/binary"
	"time"
)

// appendFrame appends an extended frame. It doesn't use fields, because a loop over all tags takes longer than
// the rest of a request's coding. The test vectors hold both to the same tags.
func appendFrame(dst []byte, op Op, id, token uint64, key string, x *Fields) []byte {
	start := len(dst)
	e := encoder(binary.BigEndian.AppendUint64(append(dst, byte(OpExtended), 0, 0, byte(op)), id))
	e = e.text(1, key).number(2, token).duration(3, x.Lease).duration(4, x.Wait)
	e = e.bytes(5, x.Claim[:], x.Claim != Claim{}).number(6, x.Attempt).bytes(7, x.Stamp[:], x.Stamp != Stamp{})
	e = e.duration(8, x.Minimum).duration(9, x.Cooldown)
	e = e.duration(10, x.Period).number(11, x.Start).number(12, x.PeriodEnd).text(13, x.Zone).number(14, x.Clock).duration(15, x.Overdue)
	e = e.number(16, x.Slots).text(17, x.Note).number(18, x.Version)
	e = e.text(19, x.Schedule).duration(20, x.LateAfter).flag(21, x.Again).number(22, x.Run).text(23, x.File).duration(24, x.Ago)
	e = e.flag(25, x.FindSimilar).duration(26, x.Reserve)
	e = e.duration(128, x.Waited).bytes(129, x.Trace[:], x.Trace != Trace{})
	e = e.number(130, x.Level).flag(131, x.Serving).text(132, x.Code).text(133, x.Message)
	e = e.flag(134, x.Job).number(135, x.Outcome).number(136, x.Exit).text(137, string(x.Holding))
	e = e.number(138, x.Count).text(139, string(x.Holders))
	e = e.flag(140, x.Scheduled).flag(141, x.NoOverdue)
	e = e.number(142, x.Tick).number(143, x.SucceededAt).text(144, x.SucceededBy).number(145, x.SucceededFor).flag(146, x.Expected)
	e = e.duration(147, x.OtherPeriod).text(148, x.OtherSchedule).text(149, x.OtherZone).text(150, x.OtherHolder).flag(151, x.Conflict)
	e = e.flag(152, x.SucceededAgain)
	e = e.flag(153, x.Stoppable).duration(154, x.WarnAfter).number(155, x.AlertAfter)
	e = e.flag(156, x.Stop).text(157, x.By).text(158, x.Reason).number(159, x.PausedUntil)
	e = e.flag(160, x.SkipPaused).text(161, x.Output).text(162, x.TraceState)
	e = e.number(163, x.Origin).number(164, x.Life).number(165, x.Generation)
	e = e.flag(166, x.Unattended).flag(167, x.Needless).flag(168, x.BehindRun).flag(169, x.Watched).text(170, x.Withdrawn)
	e = e.duration(171, x.Age).flag(172, x.Resent)
	e = e.bytes(173, x.Span[:], x.Span != Trace{}).flag(174, x.Traced).text(175, x.Label).text(176, x.Caveat)
	e = e.text(177, x.Source).flag(178, x.Errored).flag(179, x.GaveUp).duration(180, x.Idle)
	e = e.number(181, uint64(x.Loss)).duration(182, x.LossTime).text(183, x.Similar)
	dst = e.text(184, x.HeldBy).duration(185, x.HeldFor).flag(186, x.InTime)
	size := len(dst) - start - extendedHeader
	if size > MaxBody && maxRequestBody(op) > MaxBody {
		dst[start] = byte(OpLong)
	}
	binary.BigEndian.PutUint16(dst[start+1:], uint16(size))
	return append(dst, '\n')
}

// encoder appends the fields that are not zero.
type encoder []byte

func (e encoder) number(tag byte, n uint64) encoder {
	if n == 0 {
		return e
	}
	return binary.BigEndian.AppendUint64(append(e, tag, 0, 8), n)
}

func (e encoder) duration(tag byte, d time.Duration) encoder {
	return e.number(tag, uint64((d+time.Millisecond-1)/time.Millisecond))
}

func (e encoder) flag(tag byte, set bool) encoder {
	if !set {
		return e
	}
	return e.number(tag, 1)
}

func (e encoder) text(tag byte, s string) encoder {
	if s == "" {
		return e
	}
	return append(append(e, tag, byte(len(s)>>8), byte(len(s))), s...)
}

func (e encoder) bytes(tag byte, b []byte, present bool) encoder {
	if !present {
		return e
	}
	return append(append(e, tag, 0, byte(len(b))), b...)
}
