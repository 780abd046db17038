package io.blockdb.raft.simulation;

import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MembershipChange;
import java.io.IOException;
import org.apache.ratis.protocol.RaftPeer;

/** The network as one server sees it. It loses requests and answers, and delivers requests late or twice. */
final class ModelCalls extends MemberCalls {
    private final Server caller;
    private final World world;

    /** What the receiver of a call does. */
    interface Handler<T> {
        T handle(Server receiver) throws IOException;
    }

    ModelCalls(Server caller) {
        super(null);
        this.caller = caller;
        this.world = caller.world;
    }

    <T> T call(String address, Handler<T> handler) throws IOException {
        caller.waitForOthers();
        Server receiver = world.reach(caller, address);
        if (receiver != null && !world.losesMessage()) {
            T answer = handler.handle(receiver);
            boolean sent = receiver.alive;
            caller.waitForOthers();
            if (sent && !world.losesMessage()) {
                return answer;
            }
        }
        throw new World.Fault(address + " does not answer");
    }

    /** As {@code RecipientId}. The member may be null. */
    private <T> Handler<T> onlyFor(RaftPeer member, Handler<T> handler) {
        Object group = caller.group.id();
        String ledger = caller.machine.ledger.id();
        return receiver -> {
            if (differ(group, receiver.group.id())
                    || differ(ledger, receiver.machine.ledger.id())
                    || differ(member, receiver.self)) {
                throw new World.Fault("another server has the address");
            }
            return handler.handle(receiver);
        };
    }

    private static boolean differ(Object wanted, Object found) {
        return wanted != null && found != null && !wanted.equals("") && !found.equals("") && !wanted.equals(found);
    }

    private boolean send(String address, RaftPeer member, Handler<Boolean> handler) throws IOException {
        caller.mayCrash();
        Handler<Boolean> checked = onlyFor(member, handler);
        Server receiver = world.reach(caller, address);
        if (receiver != null && world.strikes(6)) {
            world.deliverLater(receiver, checked);
        }
        return call(address, checked);
    }

    @Override
    public MemberCalls ofShard(int shard) {
        return this;
    }

    @Override
    public MemberInfo info(String address, long timeoutMillis) throws IOException {
        return call(address, Server::info);
    }

    @Override
    public MemberInfo confirm(String leader) throws IOException {
        return call(leader, onlyFor(null, receiver -> receiver.membership.confirm()));
    }

    @Override
    public void add(String leader, MembershipChange change) throws IOException {
        send(leader, null, receiver -> receiver.change(change, false));
    }

    @Override
    public boolean replace(String leader, MembershipChange change) throws IOException {
        return send(leader, null, receiver -> receiver.change(change, true));
    }

    @Override
    public void remove(RaftPeer leader, MembershipChange change) throws IOException {
        send(leader.getAddress(), leader, receiver -> receiver.change(change, false));
    }

    @Override
    public void invite(String address, String inviter) throws IOException {
        send(address, null, receiver -> {
            world.invariants.mayJoin(receiver.machine);
            receiver.lifecycle.invite(inviter);
            return true;
        });
    }

    @Override
    public void notifyRemoved(RaftPeer member) throws IOException {
        if (world.strikes(3)) {
            throw new World.Fault("the notice is lost");
        }
        send(member.getAddress(), member, receiver -> {
            world.trace(receiver, "is dismissed");
            receiver.lifecycle.leave();
            return true;
        });
    }

    /** Each pause lasts for seconds, so that a history spends few steps on a timeout. */
    @Override
    public void pause(long millis) throws IOException {
        world.letAllAct();
        caller.mayCrash();
    }
}
