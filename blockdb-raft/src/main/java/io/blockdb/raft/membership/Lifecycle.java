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
 * The state machine of a replica's membership, as a pure function: {@link #step} maps a state and an event to the next
 * state and the actions to execute. The package documentation describes the protocol.
 *
 * @param founders how many servers a new Raft group is meant to have
 */
record Lifecycle(String nodeId, int shard, int founders) {
    private static final String BEHIND = "catching up with the cluster";
    private static final String NO_LEADER = "waiting for a leader";
    private static final String WAS_REMOVED = "this server was removed from the cluster";

    /** How long a serving member goes without a leader before it checks whether it was removed. */
    private static final long LEADERLESS_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The result of one {@link Lifecycle#step}.
     *
     * @param before the actions that must succeed before the new state takes effect. No other event is processed
     *     between them
     * @param then the actions to execute in the new state. They may block on other servers
     */
    record Transition(List<Action> before, MemberState state, List<Action> then) {
        Transition {
            // The runner uses only the result of the last action in "then", so no other action may have one.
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
        } else if (event instanceof Event.Observed observation) {
            return observed(state, observation);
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
     * Returns whether an event is possible in a state. An action's result arrives only in a phase that starts the
     * action, and other events can arrive at any time.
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
        } else if (event instanceof Event.Observed observation) {
            return (observation.stored() instanceof Serving) == (state instanceof Serving); // Serving has no marker.
        }
        return true;
    }

    private static boolean seeksGroup(MemberState state) {
        return state instanceof Searching || state instanceof Recovering || state instanceof Removed;
    }

    private Transition observed(MemberState state, Event.Observed observation) {
        // The marker files determine only the phase. If that is unchanged, keep the current waiting reason and intent.
        MemberState current = observation.stored().getClass() == state.getClass() ? state : observation.stored();
        if (state instanceof Serving serving) {
            return watchLeader(serving, observation);
        } else if (observation.stored() instanceof Forming) {
            return awaitMajority(observation);
        } else if (observation.stored() instanceof Joining) {
            return to(current).then(Command.LEAD_IF_ALONE, Command.FIND_LEADER, Request.ASK_TO_BE_ADDED);
        } else if (observation.stored() instanceof CatchingUp) {
            return catchUp(observation.hasLeader() ? BEHIND : NO_LEADER, advice(observation));
        }
        assert seeksGroup(current) : current;
        return to(current).then(Request.ASK_INVITER);
    }

    /**
     * Returns the advice to restart with {@code --join} if shard 0 has no leader or does not list this server, and
     * otherwise an empty string. The peers may merely be down, or they may have removed this server and then left
     * themselves. This server cannot tell which. In the second case no current member knows this server, so the
     * operator must supply a current member's address.
     */
    private String advice(Event.Observed observation) {
        boolean follows = observation.listed() && (observation.hasLeader() || observation.voters() == 1);
        return follows || shard > 0 ? "" : BootstrapPlanner.IF_MOVED;
    }

    /** Returns a transition that keeps the current phase, and replaces the reason for waiting. */
    private static Transition waitFor(MemberState state, String reason) {
        return waitFor(state, reason, new MemberIntent.None());
    }

    /**
     * Returns a transition that keeps the current phase, and replaces the reason for waiting. A replica that is
     * catching up also checks whether it was removed.
     *
     * @param intent what to report to the peers while searching or recovering. Other phases have a fixed intent
     */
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
        assert plan instanceof Step.Join || !(state instanceof Removed) : "a removed replica never forms a group";
        assert plan instanceof Step.Join || shard == 0 : "only shard 0 plans a cluster with its peers";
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

    private Transition awaitMajority(Event.Observed observation) {
        if (observation.voters() == 0) {
            // Ratis persists the first configuration only after the first election.
            return to(new Forming("this server was interrupted while it formed the cluster. Stop all servers, run"
                    + " 'cluster recover' on each data directory (with --alone if there is only one), and start them"));
        } else if (founders == 1) {
            return catchUp(BEHIND, ""); // FORMING stays until the first configuration is persisted.
        } else if (2 * observation.voters() > founders) {
            return to(new CatchingUp(BEHIND, ""))
                    .after(new Unmark(Marker.FORMING))
                    .then(Request.OBSERVE);
        }
        String count = observation.voters() + " of " + founders + " servers have joined";
        return to(new Forming("waiting until a majority has joined the cluster: " + count + advice(observation)))
                .then(
                        observation.voters() == 1 && observation.listed()
                                ? Command.LEAD_IF_ALONE
                                : Request.ASK_IF_REMOVED);
    }

    private static Transition enter(Event.Copied copied) {
        return to(new Joining(""))
                .after(
                        new Action.RecordPoint(copied.group(), copied.point()),
                        Command.DELETE_LOG,
                        new Unmark(Marker.FORMING),
                        new Unmark(Marker.FETCHING),
                        new Mark(Marker.ENTERING),
                        // Clear the removal now. The leader may add this server from now on, and would then not invite
                        // it again.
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
     * Makes a serving member check whether it was removed, once it has been without a leader, or outside the
     * configuration, for five seconds. A member has no leader if it was partitioned during its removal. A member that
     * started during its removal is outside the configuration instead: it has no election timer, so it never loses its
     * leader.
     */
    private Transition watchLeader(Serving state, Event.Observed observation) {
        if (observation.hasLeader() && observation.listed()) {
            return to(new Serving(observation.nanos(), ""));
        }
        return observation.nanos() - state.leaderSeen() > LEADERLESS_NANOS
                ? to(new Serving(observation.nanos(), NO_LEADER + advice(observation)))
                        .then(Request.ASK_IF_REMOVED)
                : to(state);
    }
}
