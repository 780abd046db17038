package io.blockdb.raft.membership;

import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.raft.membership.Action.Command;
import io.blockdb.raft.membership.Action.Mark;
import io.blockdb.raft.membership.Action.Request;
import io.blockdb.raft.membership.Action.Unmark;
import io.blockdb.raft.membership.BootstrapPlanner.Step;
import io.blockdb.raft.membership.MemberState.Phase;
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

    private static Transition to(Phase phase, String waitingFor) {
        return to(new MemberState(phase, waitingFor, 0));
    }

    Transition step(MemberState state, Event event) {
        if (event instanceof Event.Stopped stopped) {
            return to(Phase.STOPPED, stopped.reason());
        } else if (state.phase() == Phase.STOPPED) {
            return to(state);
        } else if (event instanceof Event.Failed failed) {
            return failed(state, failed.cause());
        } else if (state.phase() == Phase.LEAVING) {
            return to(Phase.REMOVED, WAS_REMOVED)
                    .after(Command.LEAVE_GROUP, Command.DELETE_LOG, new Unmark(Marker.REPLACING), Command.FORGET_KEYS);
        } else if (event instanceof Event.Excluded) {
            return to(Phase.LEAVING, WAS_REMOVED)
                    .after(new Mark(Marker.REMOVED))
                    .then(Request.OBSERVE);
        } else if (event instanceof Event.Observed seen) {
            return observed(state, seen);
        } else if (event instanceof Event.NotInvited uninvited) {
            return search(state, uninvited.maySearch());
        } else if (event instanceof Event.Planned planned) {
            return follow(state, planned.step());
        } else if (event instanceof Event.Founded) {
            return to(Phase.FORMING, state.waitingFor())
                    .after(Command.RECORD_ID, new Mark(Marker.FORMING), Command.FORM_GROUP)
                    .then(Request.OBSERVE);
        } else if (event instanceof Event.Copied copied) {
            return enter(state, copied);
        } else if (event instanceof Event.Added) {
            return catchUp(BEHIND);
        }
        return serve(((Event.CaughtUp) event).nanos())
                .after(new Unmark(Marker.FORMING), new Unmark(Marker.REMOVED), Command.FORGET_INVITATION)
                .then(Command.BEGIN_SERVING);
    }

    private Transition observed(MemberState state, Event.Observed seen) {
        Transition same = to(seen.phase(), state.waitingFor());
        return switch (seen.phase()) {
            case SEARCHING, RECOVERING, REMOVED -> same.then(Request.ASK_INVITER);
            case FORMING -> awaitMajority(seen);
            case JOINING -> same.then(Command.LEAD_IF_ALONE, Command.FIND_LEADER, Request.ASK_TO_BE_ADDED);
            case CATCHING_UP -> catchUp(seen.hasLeader() ? BEHIND : "waiting for a leader");
            case SERVING -> watchLeader(state, seen);
            case COPYING, LEAVING, STOPPED -> throw new IllegalArgumentException("no marker means " + seen.phase());
        };
    }

    private static Transition failed(MemberState state, IOException cause) {
        String reason = cause instanceof OutcomeUnknownException ? BEHIND : String.valueOf(cause.getMessage());
        return switch (state.phase()) {
            case SERVING -> to(state);
            case JOINING -> to(Phase.JOINING, "waiting to be added to the cluster: " + reason);
            case CATCHING_UP -> to(Phase.CATCHING_UP, reason).then(Request.ASK_IF_REMOVED);
            default -> to(state.phase(), reason);
        };
    }

    private Transition search(MemberState state, boolean maySearch) {
        String reason;
        if (shard > 0) {
            reason = "waiting for the cluster to assign shard " + shard + " to this member";
        } else if (state.phase() == Phase.REMOVED) {
            reason = WAS_REMOVED + "; 'cluster add' takes it back. If another server has replaced it, stop this one"
                    + " and delete its directory";
        } else if (!maySearch) {
            reason = "this data directory belongs to a member of a cluster, and the server does not know the other"
                    + " members: start it with --peers or --join";
        } else {
            return to(state).then(Request.ASK_PEERS);
        }
        return to(state.phase(), reason);
    }

    private Transition follow(MemberState state, Step plan) {
        if (plan instanceof Step.Join join) {
            return to(Phase.COPYING, "joining the cluster of " + join.member().nodeId())
                    .then(new Action.Copy(join.member()));
        } else if (plan instanceof Step.Replay replay) {
            String node = replay.node().nodeId();
            Transition waiting = to(state.phase(), "waiting for " + node + " to apply its log of the former cluster");
            return node.equals(nodeId) ? waiting.then(Command.REPLAY_FORMER_LOG) : waiting;
        } else if (plan instanceof Step.Form form) {
            String node = form.node().nodeId();
            return node.equals(nodeId)
                    ? to(state).after(new Mark(Marker.FORMING)).then(Request.INITIALIZE_LEDGER)
                    : to(state.phase(), "waiting for " + node + " to form the cluster")
                            .then(Command.ASSIST_FOUNDER);
        }
        return to(state.phase(), ((Step.Wait) plan).reason());
    }

    private Transition awaitMajority(Event.Observed seen) {
        if (seen.voters() == 0) {
            // Ratis stores the first list of members only after the first election.
            return to(
                    Phase.FORMING,
                    "this server was interrupted while it formed the cluster. Stop all servers, run"
                            + " 'cluster recover' on each data directory (with --alone if there is only one), and start them");
        } else if (founders == 1) {
            return catchUp(BEHIND); // The marker stays until that list is stored.
        } else if (2 * seen.voters() > founders) {
            return to(Phase.CATCHING_UP, BEHIND)
                    .after(new Unmark(Marker.FORMING))
                    .then(Request.OBSERVE);
        }
        String count = seen.voters() + " of " + founders + " servers have";
        return to(Phase.FORMING, "waiting until a majority has joined the cluster: " + count)
                .then(seen.voters() == 1 && seen.listed() ? Command.LEAD_IF_ALONE : Request.ASK_IF_REMOVED);
    }

    private static Transition enter(MemberState state, Event.Copied copied) {
        return to(Phase.JOINING, state.waitingFor())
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

    private static Transition catchUp(String reason) {
        return to(Phase.CATCHING_UP, reason)
                .after(new Unmark(Marker.ENTERING), new Unmark(Marker.REPLACING))
                .then(Command.LEAD_IF_ALONE, Request.CATCH_UP);
    }

    private static Transition serve(long leaderSeen) {
        return to(new MemberState(Phase.SERVING, "", leaderSeen));
    }

    /**
     * A member that was cut off when it was removed finds out here. One that has started during its removal has no election
     * timer, so it never misses the leader.
     */
    private static Transition watchLeader(MemberState state, Event.Observed seen) {
        if (seen.hasLeader() && seen.listed()) {
            return serve(seen.nanos());
        }
        return seen.nanos() - state.leaderSeen() > LEADERLESS_NANOS
                ? serve(seen.nanos()).then(Request.ASK_IF_REMOVED)
                : to(state);
    }
}
