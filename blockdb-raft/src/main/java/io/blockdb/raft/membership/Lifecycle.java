package io.blockdb.raft.membership;

import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.raft.membership.Action.Command;
import io.blockdb.raft.membership.Action.Mark;
import io.blockdb.raft.membership.Action.Request;
import io.blockdb.raft.membership.Action.Unmark;
import io.blockdb.raft.membership.BootstrapPlanner.Step;
import io.blockdb.raft.membership.MemberState.CatchingUp;
import io.blockdb.raft.membership.MemberState.Copying;
import io.blockdb.raft.membership.MemberState.Forming;
import io.blockdb.raft.membership.MemberState.Joining;
import io.blockdb.raft.membership.MemberState.Leaving;
import io.blockdb.raft.membership.MemberState.Recovering;
import io.blockdb.raft.membership.MemberState.Removed;
import io.blockdb.raft.membership.MemberState.Searching;
import io.blockdb.raft.membership.MemberState.Serving;
import io.blockdb.raft.membership.MemberState.Stopped;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Every transition in the life of a replica, as a pure function.
 *
 * @param founders how many servers a new group is meant to have
 */
record Lifecycle(String nodeId, int shard, int founders) {
    private static final String BEHIND = "catching up with the cluster";
    private static final String NO_LEADER = "waiting for a leader";
    private static final String WAS_REMOVED = "this server was removed from the cluster";

    /** After so long without a leader, a member asks whether it was removed. */
    private static final long LEADERLESS_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The result of a step.
     *
     * @param before what must succeed before the state holds. No other event comes between these actions
     * @param then what the replica does in that state. These actions may wait for other servers
     */
    record Transition(List<Action> before, MemberState state, List<Action> then) {
        Transition {
            // The runner would drop the result of any other action.
            assert before.stream().noneMatch(Action::hasResult) : before;
            assert then.isEmpty() || then.subList(0, then.size() - 1).stream().noneMatch(Action::hasResult) : then;
        }

        Transition after(Action... actions) {
            return new Transition(List.of(actions), state, then);
        }

        Transition then(Action... actions) {
            return new Transition(before, state, List.of(actions));
        }
    }

    private static Transition to(MemberState state) {
        return new Transition(List.of(), state, List.of());
    }

    Transition step(MemberState state, Event event) {
        assert canHappen(event, state) : event + " in " + state;
        if (event instanceof Event.Stopped stopped) {
            return to(new Stopped(stopped.reason()));
        } else if (state instanceof Stopped) {
            return to(state);
        } else if (event instanceof Event.Failed failed) {
            IOException cause = failed.cause();
            return waitFor(
                    state, cause instanceof OutcomeUnknownException ? BEHIND : String.valueOf(cause.getMessage()));
        } else if (state instanceof Leaving) {
            return to(new Removed(WAS_REMOVED))
                    .after(Command.LEAVE_GROUP, Command.DELETE_LOG, new Unmark(Marker.REPLACING), Command.FORGET_KEYS);
        } else if (event instanceof Event.Excluded) {
            return to(new Leaving(WAS_REMOVED)).after(new Mark(Marker.REMOVED)).then(Request.OBSERVE);
        } else if (event instanceof Event.Observed seen) {
            return observed(state, seen);
        } else if (event instanceof Event.NotInvited uninvited) {
            return search(state, uninvited.maySearch());
        } else if (event instanceof Event.Planned planned) {
            return follow(state, planned.step());
        } else if (event instanceof Event.Founded) {
            return to(new Forming(state.waitingFor()))
                    .after(Command.RECORD_ID, new Mark(Marker.FORMING), Command.FORM_GROUP)
                    .then(Request.OBSERVE);
        } else if (event instanceof Event.Copied copied) {
            return enter(copied);
        } else if (event instanceof Event.Added) {
            return catchUp(BEHIND, "");
        }
        return to(new Serving(((Event.CaughtUp) event).nanos(), ""))
                .after(new Unmark(Marker.FORMING), new Unmark(Marker.REMOVED), Command.FORGET_INVITATION)
                .then(Command.BEGIN_SERVING);
    }

    /**
     * The result of an action arrives only in a phase that starts this action. The other events can come at any time.
     */
    private static boolean canHappen(Event event, MemberState state) {
        if (event instanceof Event.NotInvited || event instanceof Event.Planned) {
            return seeksGroup(state);
        } else if (event instanceof Event.Copied) {
            return state instanceof Copying;
        } else if (event instanceof Event.Added) {
            return state instanceof Joining;
        } else if (event instanceof Event.CaughtUp) {
            return state instanceof CatchingUp;
        } else if (event instanceof Event.Observed seen) {
            return (seen.stored() instanceof Serving) == (state instanceof Serving); // No marker says that it serves.
        }
        return true;
    }

    private static boolean seeksGroup(MemberState state) {
        return state instanceof Searching || state instanceof Recovering || state instanceof Removed;
    }

    private Transition observed(MemberState state, Event.Observed seen) {
        // The markers name only the phase. While that is the same, the replica keeps its reason and its intent.
        MemberState current = seen.stored().getClass() == state.getClass() ? state : seen.stored();
        if (state instanceof Serving serving) {
            return watchLeader(serving, seen);
        } else if (seen.stored() instanceof Forming) {
            return awaitMajority(seen);
        } else if (seen.stored() instanceof Joining) {
            return to(current).then(Command.LEAD_IF_ALONE, Command.FIND_LEADER, Request.ASK_TO_BE_ADDED);
        } else if (seen.stored() instanceof CatchingUp) {
            return catchUp(seen.hasLeader() ? BEHIND : NO_LEADER, advice(seen));
        }
        assert seeksGroup(current) : current;
        return to(current).then(Request.ASK_INVITER);
    }

    /**
     * A server cannot tell members that are down from members that have removed it and then left. In that case no
     * member knows it any more, so only the operator can name one.
     */
    private String advice(Event.Observed seen) {
        boolean follows = seen.listed() && (seen.hasLeader() || seen.voters() == 1);
        return follows || shard > 0 ? "" : BootstrapPlanner.IF_MOVED;
    }

    /** Stays in a phase, for another reason. */
    private static Transition waitFor(MemberState state, String reason) {
        return waitFor(state, reason, new MemberIntent.None());
    }

    /** @param intent counts only in a phase that asks the peers. Any other phase has its own */
    private static Transition waitFor(MemberState state, String reason, MemberIntent intent) {
        if (state instanceof Searching) {
            return to(new Searching(reason, intent));
        } else if (state instanceof Recovering) {
            return to(new Recovering(reason, intent));
        } else if (state instanceof Forming) {
            return to(new Forming(reason));
        } else if (state instanceof Copying) {
            return to(new Copying(reason));
        } else if (state instanceof Joining) {
            return to(new Joining(reason));
        } else if (state instanceof CatchingUp behind) {
            return to(new CatchingUp(reason, behind.advice())).then(Request.ASK_IF_REMOVED);
        } else if (state instanceof Leaving) {
            return to(new Leaving(reason));
        }
        return to(state instanceof Removed ? new Removed(reason) : state);
    }

    private Transition search(MemberState state, boolean maySearch) {
        if (shard > 0) {
            return waitFor(state, "waiting for the cluster to assign shard " + shard + " to this member");
        } else if (state instanceof Removed) {
            return waitFor(
                    state,
                    WAS_REMOVED + "; 'cluster add' takes it back. If another server has replaced it, stop this one"
                            + " and delete its directory");
        } else if (!maySearch) {
            return waitFor(
                    state,
                    "this data directory belongs to a member of a cluster, and the server does not know the other"
                            + " members: start it with --peers or --join");
        }
        return to(state).then(Request.ASK_PEERS);
    }

    private Transition follow(MemberState state, Step plan) {
        if (plan instanceof Step.Join join) {
            return to(new Copying("joining the cluster of " + join.member().nodeId()))
                    .then(new Action.Copy(join.member()));
        } else if (plan instanceof Step.Replay replay) {
            String node = replay.node().nodeId();
            Transition waiting = waitFor(state, "waiting for " + node + " to apply its log of the former cluster");
            return node.equals(nodeId) ? waiting.then(Command.REPLAY_FORMER_LOG) : waiting;
        } else if (plan instanceof Step.Form form) {
            String node = form.node().nodeId();
            return node.equals(nodeId)
                    ? to(state).after(new Mark(Marker.FORMING)).then(Request.INITIALIZE_LEDGER)
                    : waitFor(state, ReleasedTexts.awaitsFounder(node), new MemberIntent.AwaitsFounder(node))
                            .then(Command.ASSIST_FOUNDER);
        }
        Step.Wait wait = (Step.Wait) plan;
        return waitFor(state, wait.reason(), wait.intent());
    }

    private Transition awaitMajority(Event.Observed seen) {
        if (seen.voters() == 0) {
            // Ratis stores the first list of members only after the first election.
            return to(new Forming("this server was interrupted while it formed the cluster. Stop all servers, run"
                    + " 'cluster recover' on each data directory (with --alone if there is only one), and start them"));
        } else if (founders == 1) {
            return catchUp(BEHIND, ""); // The marker stays until that list is stored.
        } else if (2 * seen.voters() > founders) {
            return to(new CatchingUp(BEHIND, ""))
                    .after(new Unmark(Marker.FORMING))
                    .then(Request.OBSERVE);
        }
        String count = seen.voters() + " of " + founders + " servers have joined";
        return to(new Forming("waiting until a majority has joined the cluster: " + count + advice(seen)))
                .then(seen.voters() == 1 && seen.listed() ? Command.LEAD_IF_ALONE : Request.ASK_IF_REMOVED);
    }

    private static Transition enter(Event.Copied copied) {
        return to(new Joining(""))
                .after(
                        new Action.RecordPoint(copied.group(), copied.point()),
                        Command.DELETE_LOG,
                        new Unmark(Marker.FORMING),
                        new Unmark(Marker.FETCHING),
                        new Mark(Marker.ENTERING),
                        // The leader may list this server from now on, and would refuse to invite it again.
                        new Unmark(Marker.REMOVED),
                        new Action.Enter(copied.group()))
                .then(Request.ASK_TO_BE_ADDED);
    }

    private static Transition catchUp(String reason, String advice) {
        return to(new CatchingUp(reason, advice))
                .after(new Unmark(Marker.ENTERING), new Unmark(Marker.REPLACING))
                .then(Command.LEAD_IF_ALONE, Request.CATCH_UP);
    }

    /**
     * A member that was cut off when it was removed finds out here. One that has started during its removal has no
     * election timer, so it never misses the leader.
     */
    private Transition watchLeader(Serving state, Event.Observed seen) {
        if (seen.hasLeader() && seen.listed()) {
            return to(new Serving(seen.nanos(), ""));
        }
        return seen.nanos() - state.leaderSeen() > LEADERLESS_NANOS
                ? to(new Serving(seen.nanos(), NO_LEADER + advice(seen))).then(Request.ASK_IF_REMOVED)
                : to(state);
    }
}
