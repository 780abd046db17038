package io.blockdb.system.conformance;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Lets the JDK check each valid Ed25519 signature once. Thousands of lies have the same few, and a check is slow. */
final class SignatureCache extends Provider implements AutoCloseable {
    private static final String ALGORITHM = "Ed25519";

    private final transient Set<List<ByteBuffer>> valid = ConcurrentHashMap.newKeySet();

    /** Serves this process until it is closed. */
    SignatureCache() {
        super("SignatureCache", "1", "Remembers valid signatures");
        putService(new Service(this, "Signature", ALGORITHM, Verifier.class.getName(), null, null) {
            @Override
            public Object newInstance(Object unused) {
                return new Verifier();
            }
        });
        Security.insertProviderAt(this, 1);
    }

    @Override
    public void close() {
        Security.removeProvider(getName());
    }

    private final class Verifier extends SignatureSpi {
        private final ByteArrayOutputStream message = new ByteArrayOutputStream();
        private PublicKey key;

        @Override
        protected void engineInitVerify(PublicKey given) {
            key = given;
            message.reset();
        }

        @Override
        protected void engineUpdate(byte next) {
            message.write(next);
        }

        @Override
        protected void engineUpdate(byte[] bytes, int offset, int length) {
            message.write(bytes, offset, length);
        }

        @Override
        protected boolean engineVerify(byte[] signed) throws SignatureException {
            byte[] text = message.toByteArray();
            message.reset();
            List<ByteBuffer> all =
                    List.of(ByteBuffer.wrap(key.getEncoded()), ByteBuffer.wrap(text), ByteBuffer.wrap(signed.clone()));
            if (!valid.contains(all) && verifies(text, signed)) {
                valid.add(all);
            }
            return valid.contains(all);
        }

        private boolean verifies(byte[] text, byte[] signed) throws SignatureException {
            try {
                Signature real = Signature.getInstance(ALGORITHM, "SunEC");
                real.initVerify(key);
                real.update(text);
                return real.verify(signed);
            } catch (GeneralSecurityException e) {
                throw new SignatureException(e);
            }
        }

        /** The JDK then takes the next provider. */
        @Override
        protected void engineInitSign(PrivateKey unused) throws InvalidKeyException {
            throw new InvalidKeyException("this provider only verifies");
        }

        @Override
        protected byte[] engineSign() throws SignatureException {
            throw new SignatureException("this provider only verifies");
        }

        @Override
        @SuppressWarnings("deprecation") // The class demands this method.
        protected void engineSetParameter(String name, Object value) {
            throw new InvalidParameterException(name);
        }

        @Override
        @SuppressWarnings("deprecation") // The class demands this method.
        protected Object engineGetParameter(String name) {
            throw new InvalidParameterException(name);
        }
    }
}
